/**
 * A load through Kafka's Java client, with the numbering and the schedule of the loads in ../src/perf/load.
 *
 * Arguments are NAME=VALUE; names that begin with "client." are settings of the producer or consumer. Prints "measuring"
 * when the warm-up is over, and "done RECORDS WRITTEN SECONDS" at the end, after which it waits until its input is closed.
 * Latencies go to files: a double for each record, in ns.
 */
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaLoad {
    private static final int CLOCK_INTERVAL = 256;
    private static final double NS_PER_SECOND = 1e9;
    private static final int GROUPS_PER_SECOND_MAX = 2000;
    private static final long LEAD_NS = 200_000_000;
    private static final long STALL_NS = 60_000_000_000L;
    private static final int DUE_AT = 4;

    private final Map<String, String> options = new HashMap<>();
    private final Map<String, Object> clientOptions = new HashMap<>();
    private final String topic;
    private final int partitionCount;
    private final boolean inTurn;
    private final int keyCount;
    private final int writerCount;
    private final int valueBytes;
    private final int warmUpCount;
    private final int recordCount;
    private volatile Exception failure;

    public static void main(String[] args) throws Exception {
        new KafkaLoad(args).run();
    }

    private KafkaLoad(String[] args) {
        for (String arg : args) {
            int at = arg.indexOf('=');
            String name = arg.substring(0, at);
            if (name.startsWith("client.")) clientOptions.put(name.substring("client.".length()), arg.substring(at + 1));
            else options.put(name, arg.substring(at + 1));
        }
        topic = options.get("topic");
        partitionCount = number("partitionCount");
        keyCount = number("keyCount");
        writerCount = number("writerCount");
        inTurn = keyCount == 0 && options.get("placement").equals("in-turn");
        valueBytes = number("valueBytes");
        warmUpCount = number("warmUpCount");
        recordCount = number("recordCount");
    }

    private void run() throws Exception {
        switch (options.get("kind")) {
            case "produce" -> produce();
            case "paced-produce" -> producePaced();
            case "consume" -> consume();
            case "timed-consume" -> consumeTimed();
            case "single-produce" -> produceSingleRecords();
            case "round-trip" -> roundTrip();
            default -> throw new IllegalArgumentException(options.get("kind"));
        }
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private long nanoseconds(String name) {
        return (long) (Double.parseDouble(options.get(name)) * NS_PER_SECOND);
    }

    private void produce() throws Exception {
        byte[][] values = readValues();
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>(List.of(openProducer(values)));
        while (producers.size() < writerCount) producers.add(newProducer());
        int measuredFrom = writeRange(producers, values, 1, warmUpCount);
        long startNs = measure();
        int end = writeRange(producers, values, measuredFrom, measuredFrom + recordCount - warmUpCount);
        done(end - measuredFrom, end, startNs);
        for (var producer : producers) producer.close();
    }

    private int writerOf(int sequence) {
        return sequence / partitionCount % writerCount;
    }

    /** Returns the number after the last record written: `end`, or less when the time was over. */
    private int writeRange(List<KafkaProducer<byte[], byte[]>> producers, byte[][] values, int first, int end)
        throws Exception {
        long deadlineNs = System.nanoTime() + nanoseconds("secondsMax");
        Callback onAnswer = (metadata, error) -> {
            if (error != null) failure = error;
        };
        int sequence = first;
        for (; sequence < end; sequence++) {
            if (sequence % CLOCK_INTERVAL == 0 && (System.nanoTime() - deadlineNs > 0 || failure != null)) break;
            producers.get(writerOf(sequence)).send(record(values, sequence), onAnswer);
        }
        for (var producer : producers) producer.flush();
        if (failure != null) throw failure;
        return sequence;
    }

    /** Sends each record when it is due, whether or not earlier ones were acknowledged. */
    private void producePaced() throws Exception {
        byte[][] values = readValues();
        double[] answered = new double[recordCount];
        double[] delayed = new double[recordCount];
        double rate = Double.parseDouble(options.get("ratePerSecond"));
        double groupsPerSecond = Math.min(rate, GROUPS_PER_SECOND_MAX);
        double groupNs = NS_PER_SECOND / groupsPerSecond;
        try (KafkaProducer<byte[], byte[]> producer = openProducer(values)) {
            long firstDueNs = System.nanoTime() + LEAD_NS;
            long measuredFromNs = 0;
            for (int sequence = 1; sequence < recordCount; sequence++) {
                long dueNs = firstDueNs + (long) (Math.floor(sequence * groupsPerSecond / rate + 1e-9) * groupNs);
                for (long left = dueNs - System.nanoTime(); left > 0; left = dueNs - System.nanoTime()) {
                    LockSupport.parkNanos(left);
                }
                if (sequence == Math.max(1, warmUpCount)) measuredFromNs = measure();
                ProducerRecord<byte[], byte[]> record = record(values, sequence);
                littleEndian(record.value()).putDouble(DUE_AT, dueNs);
                delayed[sequence] = System.nanoTime() - dueNs;
                int index = sequence;
                producer.send(record, (metadata, error) -> {
                    answered[index] = System.nanoTime() - dueNs;
                    if (error != null) failure = error;
                });
            }
            producer.flush();
            if (failure != null) throw failure;
            writeLatencies("produce", withoutWarmUp(answered));
            writeLatencies("sendDelay", withoutWarmUp(delayed));
            done(recordCount - warmUpCount, recordCount, measuredFromNs);
        }
    }

    /** Runs producers that each send their next record when the previous one is acknowledged. */
    private void produceSingleRecords() throws Exception {
        byte[][] values = readValues();
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        for (int i = 0; i < number("producerCount"); i++) producers.add(newProducer());
        // A callback runs on the producer's I/O thread, so its send must never wait for metadata.
        for (var producer : producers) producer.partitionsFor(topic);
        AtomicInteger written = new AtomicInteger();
        new SingleRecords(values, written, "warmUpSeconds").run(producers);
        long startNs = measure();
        double[] latencies = new SingleRecords(values, written, "secondsMax").run(producers);
        writeLatencies("produce", latencies);
        done(latencies.length, written.get(), startNs);
        for (var producer : producers) producer.close();
    }

    /** One phase of `produceSingleRecords`: the warm-up or the measurement. */
    private final class SingleRecords {
        private final ConcurrentLinkedQueue<Long> latencies = new ConcurrentLinkedQueue<>();
        private final byte[][] values;
        private final AtomicInteger written;
        private final long endNs;

        private SingleRecords(byte[][] values, AtomicInteger written, String durationOption) {
            this.values = values;
            this.written = written;
            endNs = System.nanoTime() + nanoseconds(durationOption);
        }

        private double[] run(List<KafkaProducer<byte[], byte[]>> producers) throws Exception {
            List<CompletableFuture<Void>> ends = new ArrayList<>();
            for (var producer : producers) ends.add(sendNext(producer, new CompletableFuture<>()));
            for (CompletableFuture<Void> end : ends) end.get();
            return latencies.stream().mapToDouble(Long::doubleValue).toArray();
        }

        private CompletableFuture<Void> sendNext(KafkaProducer<byte[], byte[]> producer, CompletableFuture<Void> ended) {
            int sequence = written.getAndIncrement();
            // The value is copied, because the producers run on different threads.
            byte[][] value = {values[sequence % values.length].clone()};
            long sentNs = System.nanoTime();
            producer.send(record(value, sequence), (metadata, error) -> {
                latencies.add(System.nanoTime() - sentNs);
                if (error != null) ended.completeExceptionally(error);
                else if (System.nanoTime() - endNs < 0) sendNext(producer, ended);
                else ended.complete(null);
            });
            return ended;
        }
    }

    /** Sends each record once the previous one was acknowledged and consumed. */
    private void roundTrip() throws Exception {
        byte[][] values = readValues();
        try (var producer = newProducer(); var consumer = openConsumer()) {
            int sequence = 0;
            for (long endNs = System.nanoTime() + nanoseconds("warmUpSeconds"); System.nanoTime() - endNs < 0; sequence++) {
                sendAndConsume(producer, consumer, record(values, sequence));
            }
            DoubleStream.Builder latencies = DoubleStream.builder();
            int measuredFrom = sequence;
            long startNs = measure();
            for (long endNs = startNs + nanoseconds("secondsMax"); System.nanoTime() - endNs < 0; sequence++) {
                latencies.add(sendAndConsume(producer, consumer, record(values, sequence)));
            }
            writeLatencies("endToEnd", latencies.build().toArray());
            done(sequence - measuredFrom, sequence, startNs);
        }
    }

    /** Returns the latency in ns. Throws unless the consumer receives exactly this record. */
    private long sendAndConsume(
        KafkaProducer<byte[], byte[]> producer, KafkaConsumer<byte[], byte[]> consumer, ProducerRecord<byte[], byte[]> record
    ) throws Exception {
        long sentNs = System.nanoTime();
        producer.send(record).get();
        var records = consumer.poll(Duration.ofNanos(STALL_NS));
        long latencyNs = System.nanoTime() - sentNs;
        if (records.count() == 1 && Arrays.equals(records.iterator().next().value(), record.value())) return latencyNs;
        throw new IllegalStateException("received " + records.count() + " records instead of the one that was sent");
    }

    private KafkaProducer<byte[], byte[]> newProducer() {
        return new KafkaProducer<>(clientOptions, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Connects and finds the leaders with the first record, which is acknowledged when this returns. */
    private KafkaProducer<byte[], byte[]> openProducer(byte[][] values) throws Exception {
        var producer = newProducer();
        ProducerRecord<byte[], byte[]> first = record(values, 0);
        littleEndian(first.value()).putDouble(DUE_AT, System.nanoTime());
        producer.send(first).get();
        return producer;
    }

    /** The producer copies the value before `send` returns, so the buffer is reused. */
    private ProducerRecord<byte[], byte[]> record(byte[][] values, int sequence) {
        byte[] value = values[sequence % values.length];
        littleEndian(value).putInt(0, sequence);
        byte[] key = keyCount == 0 ? null : Integer.toString(ThreadLocalRandom.current().nextInt(keyCount)).getBytes();
        return new ProducerRecord<>(topic, inTurn ? sequence % partitionCount : null, key, value);
    }

    private byte[][] readValues() throws IOException {
        byte[] all = Files.readAllBytes(Path.of(options.get("values")));
        return IntStream.range(0, all.length / valueBytes)
            .mapToObj(index -> Arrays.copyOfRange(all, index * valueBytes, (index + 1) * valueBytes))
            .toArray(byte[][]::new);
    }

    private void consume() throws Exception {
        for (int left = number("uncountedReadings"); ; left--) {
            Check check = new Check();
            try (KafkaConsumer<byte[], byte[]> consumer = openConsumer()) {
                long startNs = left == 0 ? measure() : 0;
                read(consumer, check, (record, sequence) -> {});
                if (left > 0) continue;
                done(recordCount, recordCount, startNs);
                return;
            }
        }
    }

    /** Reads with one consumer without a group, or with `groupCount` groups of one member, each on its own thread. */
    private void consumeTimed() throws Exception {
        int groupCount = number("groupCount");
        AtomicLong startNs = new AtomicLong();
        List<KafkaConsumer<byte[], byte[]>> consumers = groupCount == 0
            ? List.of(openConsumer())
            : IntStream.range(0, groupCount).mapToObj(index -> joinGroup(topic + "-" + index)).toList();
        List<Callable<double[]>> readers = new ArrayList<>();
        for (var consumer : consumers) readers.add(() -> readTimed(consumer, startNs));
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<double[]>> results = threads.invokeAll(readers);
        threads.shutdown();
        DoubleStream.Builder latencies = DoubleStream.builder();
        for (Future<double[]> result : results) Arrays.stream(result.get()).forEach(latencies);
        writeLatencies("endToEnd", latencies.build().toArray());
        done(recordCount - warmUpCount, recordCount, startNs.get());
        for (var consumer : consumers) consumer.close();
    }

    /** Returns the measured latencies. The first consumer to pass the warm-up sets `startNs`. */
    private double[] readTimed(KafkaConsumer<byte[], byte[]> consumer, AtomicLong startNs) {
        double[] latencies = new double[recordCount];
        read(consumer, new Check(), (record, sequence) -> {
            long nowNs = System.nanoTime();
            latencies[sequence] = nowNs - littleEndian(record.value()).getDouble(DUE_AT);
            if (sequence >= warmUpCount && startNs.compareAndSet(0, nowNs)) measure();
        });
        return withoutWarmUp(latencies);
    }

    private KafkaConsumer<byte[], byte[]> joinGroup(String groupId) {
        Map<String, Object> settings = new HashMap<>(clientOptions);
        settings.put("group.id", groupId);
        settings.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    /** Assigns all partitions, and returns once their start offsets are resolved. */
    private KafkaConsumer<byte[], byte[]> openConsumer() {
        var consumer = new KafkaConsumer<>(clientOptions, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        List<TopicPartition> partitions =
            IntStream.range(0, partitionCount).mapToObj(partition -> new TopicPartition(topic, partition)).toList();
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        partitions.forEach(consumer::position);
        return consumer;
    }

    private interface Taker {
        void take(ConsumerRecord<byte[], byte[]> record, int sequence);
    }

    private void read(KafkaConsumer<byte[], byte[]> consumer, Check check, Taker taker) {
        long lastNs = System.nanoTime();
        while (check.count < recordCount) {
            var records = consumer.poll(Duration.ofSeconds(1));
            for (ConsumerRecord<byte[], byte[]> record : records) taker.take(record, check.take(record));
            if (!records.isEmpty()) lastNs = System.nanoTime();
            else if (System.nanoTime() - lastNs > STALL_NS) {
                throw new IllegalStateException("read " + check.count + " of " + recordCount + " records, then no more");
            }
        }
    }

    /** Checks that every record arrives once, with the right size, and in its writer's order within its partition. */
    private final class Check {
        private final BitSet seen = new BitSet(recordCount);
        private final int[] last = new int[partitionCount * writerCount];
        private final boolean isOrdered = Boolean.parseBoolean(options.get("isOrdered"));
        private int count = 0;

        private Check() {
            Arrays.fill(last, -1);
        }

        private int take(ConsumerRecord<byte[], byte[]> record) {
            int partition = record.partition();
            int sequence = littleEndian(record.value()).getInt(0);
            int slot = partition * writerCount + writerOf(sequence);
            boolean isPlaced = !inTurn || sequence % partitionCount == partition;
            boolean isNew = sequence < recordCount && !seen.get(sequence);
            if (!isPlaced || !isNew || (isOrdered && sequence <= last[slot]) || record.value().length != valueBytes) {
                throw new IllegalStateException("record " + sequence + " of " + record.value().length + " B in partition "
                    + partition + " at offset " + record.offset() + " came after " + last[slot]);
            }
            last[slot] = sequence;
            seen.set(sequence);
            count++;
            return sequence;
        }
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private double[] withoutWarmUp(double[] latencies) {
        return Arrays.copyOfRange(latencies, warmUpCount, recordCount);
    }

    private void writeLatencies(String name, double[] latencies) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(latencies.length * Double.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.asDoubleBuffer().put(latencies);
        Files.write(Path.of(options.get("latencies") + name), bytes.array());
    }

    private static long measure() {
        System.out.println("measuring");
        return System.nanoTime();
    }

    private static void done(int records, int written, long startNs) throws IOException {
        System.out.println("done " + records + " " + written + " " + (System.nanoTime() - startNs) / NS_PER_SECOND);
        System.in.read();
    }
}
