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
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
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
        inTurn = options.get("placement").equals("in-turn");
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
            default -> throw new IllegalArgumentException(options.get("kind"));
        }
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private void produce() throws Exception {
        byte[][] values = readValues();
        try (KafkaProducer<byte[], byte[]> producer = openProducer(values)) {
            int measuredFrom = writeRange(producer, values, 1, warmUpCount);
            long startNs = measure();
            int end = writeRange(producer, values, measuredFrom, measuredFrom + recordCount - warmUpCount);
            done(end - measuredFrom, end, startNs);
        }
    }

    /** Returns the number after the last record written: `end`, or less when the time was over. */
    private int writeRange(KafkaProducer<byte[], byte[]> producer, byte[][] values, int first, int end) throws Exception {
        long deadlineNs = System.nanoTime() + (long) (Double.parseDouble(options.get("secondsMax")) * NS_PER_SECOND);
        Callback onAnswer = (metadata, error) -> {
            if (error != null) failure = error;
        };
        int sequence = first;
        for (; sequence < end; sequence++) {
            if (sequence % CLOCK_INTERVAL == 0 && (System.nanoTime() - deadlineNs > 0 || failure != null)) break;
            producer.send(record(values, sequence), onAnswer);
        }
        producer.flush();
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
            writeLatencies("produce", answered);
            writeLatencies("sendDelay", delayed);
            done(recordCount - warmUpCount, recordCount, measuredFromNs);
        }
    }

    /** Connects and finds the leaders with the first record, which is acknowledged when this returns. */
    private KafkaProducer<byte[], byte[]> openProducer(byte[][] values) throws Exception {
        var producer = new KafkaProducer<>(clientOptions, new ByteArraySerializer(), new ByteArraySerializer());
        ProducerRecord<byte[], byte[]> first = record(values, 0);
        littleEndian(first.value()).putDouble(DUE_AT, System.nanoTime());
        producer.send(first).get();
        return producer;
    }

    /** The producer copies the value before `send` returns, so the buffer is reused. */
    private ProducerRecord<byte[], byte[]> record(byte[][] values, int sequence) {
        byte[] value = values[sequence % values.length];
        littleEndian(value).putInt(0, sequence);
        return new ProducerRecord<>(topic, inTurn ? sequence % partitionCount : null, null, value);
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

    private void consumeTimed() throws Exception {
        double[] latencies = new double[recordCount];
        long[] startNs = {0};
        try (KafkaConsumer<byte[], byte[]> consumer = openConsumer()) {
            read(consumer, new Check(), (record, sequence) -> {
                latencies[sequence] = System.nanoTime() - littleEndian(record.value()).getDouble(DUE_AT);
                if (sequence >= warmUpCount && startNs[0] == 0) startNs[0] = measure();
            });
            writeLatencies("endToEnd", latencies);
            done(recordCount - warmUpCount, recordCount, startNs[0]);
        }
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

    /** Checks that every record arrives once, with the right size, and in order within its partition. */
    private final class Check {
        private final BitSet seen = new BitSet(recordCount);
        private final int[] last = new int[partitionCount];
        private int count = 0;

        private Check() {
            Arrays.fill(last, -1);
        }

        private int take(ConsumerRecord<byte[], byte[]> record) {
            int partition = record.partition();
            int sequence = littleEndian(record.value()).getInt(0);
            boolean isPlaced = !inTurn || sequence % partitionCount == partition;
            boolean isNew = sequence < recordCount && !seen.get(sequence);
            if (!isPlaced || !isNew || sequence <= last[partition] || record.value().length != valueBytes) {
                throw new IllegalStateException("record " + sequence + " of " + record.value().length + " B in partition "
                    + partition + " at offset " + record.offset() + " came after " + last[partition]);
            }
            last[partition] = sequence;
            seen.set(sequence);
            count++;
            return sequence;
        }
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void writeLatencies(String name, double[] latencies) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((recordCount - warmUpCount) * Double.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.asDoubleBuffer().put(latencies, warmUpCount, recordCount - warmUpCount);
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
