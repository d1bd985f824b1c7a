/**
 * The clients of the workload `service-mix`, with Kafka's Java client. ../src/perf/mix/mix-driver.ts describes the commands.
 *
 * Arguments are client settings, as NAME=VALUE. Any failure ends the process.
 */
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaMix {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    private interface Work {
        void run(int index) throws Exception;
    }

    private final Map<String, String> settings;
    private final Map<String, String> options;
    private final String topic;
    private final byte[][] keys;
    private final byte[][] values;
    private final List<Thread> threads = new ArrayList<>();
    private final LongAdder count = new LongAdder();
    private final AtomicLongArray readCounts;
    private volatile boolean isRunning;
    private volatile boolean isClosed;

    public static void main(String[] args) throws Exception {
        Map<String, String> settings = pairsOf(args, 0);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        KafkaMix current = null;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split("\t");
            switch (words[0]) {
                case "open" -> current = new KafkaMix(settings, pairsOf(words, 1));
                case "run" -> current.setRunning(true);
                case "pause" -> current.setRunning(false);
                case "close" -> current.close();
                case "count" -> {}
                default -> throw new IllegalArgumentException(line);
            }
            System.out.println(current.count.sum());
        }
        System.exit(0);
    }

    private static Map<String, String> pairsOf(String[] words, int from) {
        Map<String, String> pairs = new HashMap<>();
        for (String word : List.of(words).subList(from, words.length)) {
            String[] pair = word.split("=", 2);
            pairs.put(pair[0], pair[1]);
        }
        return pairs;
    }

    private KafkaMix(Map<String, String> settings, Map<String, String> options) throws IOException {
        this.settings = settings;
        this.options = options;
        topic = options.get("topic");
        keys = linesOf(options.get("keys"));
        values = linesOf(options.get("values"));
        readCounts = new AtomicLongArray(number("readerCount"));
        switch (options.get("kind")) {
            case "stream" -> {
                start(number("writerCount"), this::stream);
                start(number("readerCount"), this::follow);
            }
            case "waiting" -> start(number("writerCount"), this::waitForEach);
            case "transactions" -> start(number("writerCount"), this::transact);
            case "catch-up" -> {
                fill();
                start(number("readerCount"), this::catchUp);
            }
            default -> throw new IllegalArgumentException(options.get("kind"));
        }
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private static byte[][] linesOf(String path) throws IOException {
        return Files.readAllLines(Path.of(path)).stream().map(Base64.getDecoder()::decode).toArray(byte[][]::new);
    }

    private void start(int threadCount, Work work) {
        for (int each = 0; each < threadCount; each++) {
            int index = each;
            threads.add(Thread.ofPlatform().start(() -> {
                try {
                    work.run(index);
                } catch (Exception error) {
                    fail(error);
                }
            }));
        }
    }

    private static void fail(Exception error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private synchronized void setRunning(boolean isRunning) {
        this.isRunning = isRunning;
        notifyAll();
    }

    private void close() throws InterruptedException {
        isClosed = true;
        setRunning(true);
        for (Thread thread : threads) thread.join();
    }

    /** Waits for this system's turn. Returns false when the case is closed. */
    private boolean awaitTurn() throws InterruptedException {
        if (!isRunning) {
            synchronized (this) {
                while (!isRunning) wait();
            }
        }
        return !isClosed;
    }

    private KafkaProducer<byte[], byte[]> newProducer(Map<String, String> own) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(own);
        all.put("compression.type", options.get("compression"));
        if (options.containsKey("batchBytes")) all.put("batch.size", options.get("batchBytes"));
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<byte[], byte[]> newConsumer(int index) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("group.id", topic + "-" + index);
        all.put("auto.offset.reset", "earliest");
        KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList());
        return consumer;
    }

    private ProducerRecord<byte[], byte[]> record(long number) {
        byte[] key = keys.length == 0 ? null : keys[(int) (number % keys.length)];
        return new ProducerRecord<>(topic, key, values[(int) (number % values.length)]);
    }

    /** Each writer begins at another record. */
    private static long firstNumberOf(int index) {
        return index * 997L;
    }

    private void stream(int index) throws InterruptedException {
        int lagMax = number("lagMax");
        Callback onAcknowledged = (metadata, error) -> {
            if (error != null) fail(error);
            count.increment();
        };
        try (var producer = newProducer(Map.of())) {
            for (long number = 0; awaitTurn(); ) {
                if (isReaderBehind(number - lagMax)) Thread.sleep(1);
                else producer.send(record(firstNumberOf(index) + number++), onAcknowledged);
            }
        }
    }

    private boolean isReaderBehind(long number) {
        for (int index = 0; index < readCounts.length(); index++) if (readCounts.get(index) < number) return true;
        return false;
    }

    private void follow(int index) throws InterruptedException {
        try (var consumer = newConsumer(index)) {
            while (awaitTurn()) readCounts.addAndGet(index, consumer.poll(POLL_TIMEOUT).count());
        }
    }

    private void waitForEach(int index) throws Exception {
        try (var producer = newProducer(Map.of("linger.ms", "0"))) {
            for (long number = firstNumberOf(index); awaitTurn(); number++) {
                producer.send(record(number)).get();
                count.increment();
            }
        }
    }

    private void transact(int index) throws InterruptedException {
        int recordCount = number("recordCount");
        try (var producer = newProducer(Map.of("transactional.id", topic + "-" + index))) {
            producer.initTransactions();
            for (long number = firstNumberOf(index); awaitTurn(); count.add(recordCount)) {
                producer.beginTransaction();
                for (int each = 0; each < recordCount; each++) producer.send(record(number++));
                producer.commitTransaction();
            }
        }
    }

    private void fill() {
        try (var producer = newProducer(Map.of())) {
            for (int number = 0, end = number("recordCount"); number < end; number++) {
                producer.send(record(number), (metadata, error) -> {
                    if (error != null) fail(error);
                });
            }
        }
    }

    private void catchUp(int index) throws InterruptedException {
        int rewindCount = number("rewindCount");
        try (var consumer = newConsumer(index)) {
            for (long readCount = 0; awaitTurn(); ) {
                int polledCount = consumer.poll(POLL_TIMEOUT).count();
                count.add(polledCount);
                readCount += polledCount;
                if (readCount < rewindCount) continue;
                consumer.seekToBeginning(consumer.assignment());
                readCount = 0;
            }
        }
    }
}
