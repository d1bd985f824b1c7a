/**
 * Producers that each commit a transaction as soon as the last one is committed, with the load of ../src/perf/load/transaction-load.ts.
 *
 * Arguments and output are those of KafkaLoad.java.
 */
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
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaTransactionLoad {
    private static final double NS_PER_SECOND = 1e9;
    private static final long STALL_NS = 60_000_000_000L;

    private final Map<String, String> options = new HashMap<>();
    private final Map<String, Object> clientOptions = new HashMap<>();
    private final ConcurrentLinkedQueue<Long> latencies = new ConcurrentLinkedQueue<>();
    private final AtomicInteger written = new AtomicInteger();
    private final byte[][] values;
    private final String topic;
    private final int partitionCount;

    public static void main(String[] args) throws Exception {
        new KafkaTransactionLoad(args).run();
    }

    private KafkaTransactionLoad(String[] args) throws Exception {
        for (String arg : args) {
            int at = arg.indexOf('=');
            String name = arg.substring(0, at);
            if (name.startsWith("client.")) clientOptions.put(name.substring("client.".length()), arg.substring(at + 1));
            else options.put(name, arg.substring(at + 1));
        }
        topic = options.get("topic");
        partitionCount = number("partitionCount");
        byte[] all = Files.readAllBytes(Path.of(options.get("values")));
        int valueBytes = number("valueBytes");
        values = IntStream.range(0, all.length / valueBytes)
            .mapToObj(index -> Arrays.copyOfRange(all, index * valueBytes, (index + 1) * valueBytes))
            .toArray(byte[][]::new);
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private void run() throws Exception {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        for (int i = 0; i < number("producerCount"); i++) {
            Map<String, Object> settings = new HashMap<>(clientOptions);
            settings.put("transactional.id", topic + "-" + i);
            var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
            producer.initTransactions();
            producers.add(producer);
        }
        ExecutorService threads = Executors.newFixedThreadPool(producers.size());
        commitFor("warmUpSeconds", producers, threads);
        latencies.clear();
        System.out.println("measuring");
        long startNs = System.nanoTime();
        commitFor("secondsMax", producers, threads);
        double seconds = (System.nanoTime() - startNs) / NS_PER_SECOND;
        int count = latencies.size();
        ByteBuffer bytes = ByteBuffer.allocate(count * Double.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (long latencyNs : latencies) bytes.putDouble(latencyNs);
        Files.write(Path.of(options.get("latencies") + "transaction"), bytes.array());
        System.out.println("done " + count + " " + count + " " + seconds);
        System.in.read();
        threads.shutdown();
        for (var producer : producers) producer.close();
        check();
    }

    private void commitFor(String option, List<KafkaProducer<byte[], byte[]>> producers, ExecutorService threads)
        throws Exception {
        long endNs = System.nanoTime() + (long) (Double.parseDouble(options.get(option)) * NS_PER_SECOND);
        List<Future<?>> ends = new ArrayList<>();
        for (var producer : producers) ends.add(threads.submit(() -> commitUntil(endNs, producer)));
        for (Future<?> end : ends) end.get();
    }

    private void commitUntil(long endNs, KafkaProducer<byte[], byte[]> producer) {
        int count = number("recordsEach");
        for (long startNs = System.nanoTime(); startNs < endNs; startNs = System.nanoTime()) {
            int first = written.getAndAdd(count);
            producer.beginTransaction();
            for (int sequence = first; sequence < first + count; sequence++) {
                byte[] value = values[sequence % values.length].clone();
                littleEndian(value).putInt(0, sequence);
                producer.send(new ProducerRecord<>(topic, sequence % partitionCount, null, value));
            }
            producer.commitTransaction();
            latencies.add(System.nanoTime() - startNs);
        }
    }

    /** Checks that every record of a committed transaction arrives once. */
    private void check() {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", clientOptions.get("bootstrap.servers"), "isolation.level", "read_committed");
        BitSet seen = new BitSet(written.get());
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> partitions =
                IntStream.range(0, partitionCount).mapToObj(partition -> new TopicPartition(topic, partition)).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long lastNs = System.nanoTime();
            while (seen.cardinality() < written.get()) {
                var records = consumer.poll(Duration.ofSeconds(1));
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    int sequence = littleEndian(record.value()).getInt(0);
                    if (seen.get(sequence)) throw new IllegalStateException("record " + sequence + " came again");
                    seen.set(sequence);
                }
                if (!records.isEmpty()) lastNs = System.nanoTime();
                else if (System.nanoTime() - lastNs > STALL_NS) {
                    throw new IllegalStateException("read " + seen.cardinality() + " of " + written.get() + " records");
                }
            }
        }
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
