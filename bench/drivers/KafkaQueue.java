/**
 * Kafka as a work queue, through its share groups, with the loads of ../src/perf/load/queue-load.ts: jobs are put; taken and acknowledged
 * one by one, with one consumer per lane; or polled by a single consumer, as many at a time as there are lanes.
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
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaQueue {
    private static final double NS_PER_SECOND = 1e9;
    private static final Duration POLL = Duration.ofSeconds(1);
    /** As in queue-load.ts. */
    private static final double WARM_UP_SHARE = 1.0 / 3;

    private final Map<String, String> options = new HashMap<>();
    private final Map<String, Object> clientOptions = new HashMap<>();
    private final String topic;
    private final int recordCount;
    private final int lanes;
    private final BitSet seen = new BitSet();
    private int begunCount = 0;
    private int endedCount = 0;
    private int warmUpCount = 0;
    private long warmUpEndNs = Long.MAX_VALUE;
    private long startNs;
    private long endNs = Long.MAX_VALUE;
    private Exception failure;

    public static void main(String[] args) throws Exception {
        new KafkaQueue(args).run();
    }

    private KafkaQueue(String[] args) {
        for (String arg : args) {
            int at = arg.indexOf('=');
            String name = arg.substring(0, at);
            if (name.startsWith("client.")) clientOptions.put(name.substring("client.".length()), arg.substring(at + 1));
            else options.put(name, arg.substring(at + 1));
        }
        topic = options.get("topic");
        recordCount = number("recordCount");
        lanes = number("lanes");
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private void run() throws Exception {
        switch (options.get("kind")) {
            case "queue-put" -> put();
            case "queue-take" -> takeOneByOne();
            case "queue-work" -> work();
            default -> throw new IllegalArgumentException(options.get("kind"));
        }
        if (failure != null) throw failure;
        double seconds = (System.nanoTime() - startNs) / NS_PER_SECOND;
        System.out.println("done " + (endedCount - warmUpCount) + " " + begunCount + " " + seconds);
        System.in.read();
    }

    /** Claims the next job to put or take; returns false if the load is over. */
    private synchronized boolean mayBegin() {
        boolean may = failure == null && begunCount < recordCount && System.nanoTime() < endNs;
        if (may) begunCount++;
        return may;
    }

    /** Called when the client is connected and has finished its one-time setup. */
    private synchronized void begin() {
        startNs = System.nanoTime();
        warmUpEndNs = startNs + seconds("warmUpSeconds");
        endNs = warmUpEndNs + seconds("secondsMax");
    }

    private synchronized void ended() {
        endedCount++;
        if (warmUpCount > 0) return;
        long nowNs = System.nanoTime();
        if (nowNs < warmUpEndNs && endedCount < recordCount * WARM_UP_SHARE) return;
        warmUpCount = endedCount;
        System.out.println("measuring");
        startNs = nowNs;
        endNs = nowNs + seconds("secondsMax");
    }

    private long seconds(String name) {
        return (long) (Double.parseDouble(options.get(name)) * NS_PER_SECOND);
    }

    private synchronized void failed(Exception error) {
        if (failure == null) failure = error;
    }

    private void put() throws Exception {
        byte[] all = Files.readAllBytes(Path.of(options.get("values")));
        int valueBytes = number("valueBytes");
        int firstRecord = number("firstRecord");
        Semaphore room = new Semaphore(lanes);
        try (var producer = new KafkaProducer<>(clientOptions, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int index = 0; index == 0 || mayBegin(); index++) {
                int at = index * valueBytes % all.length;
                byte[] value = Arrays.copyOfRange(all, at, at + valueBytes);
                littleEndian(value).putInt(0, firstRecord + index);
                ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, value);
                if (index == 0) {
                    producer.send(record).get();
                    begunCount++;
                    begin();
                    continue;
                }
                room.acquire();
                producer.send(record, (metadata, error) -> {
                    if (error != null) failed(error);
                    ended();
                    room.release();
                });
            }
            room.acquire(lanes);
        }
    }

    /** Each of the consumers takes one job first, so that all have joined. */
    private void takeOneByOne() throws Exception {
        readFromTheBeginning();
        CyclicBarrier joined = new CyclicBarrier(lanes, this::begin);
        List<Thread> threads = new ArrayList<>();
        for (int lane = 0; lane < lanes; lane++) {
            Thread thread = new Thread(() -> {
                try (var consumer = openConsumer(Map.of("max.poll.records", 1, "share.acquire.mode", "record_limit"))) {
                    takeOne(consumer);
                    joined.await();
                    while (mayBegin()) {
                        takeOne(consumer);
                        ended();
                    }
                } catch (Exception error) {
                    failed(error);
                    joined.reset();
                }
            });
            thread.start();
            threads.add(thread);
        }
        for (Thread thread : threads) thread.join();
    }

    private void takeOne(KafkaShareConsumer<byte[], byte[]> consumer) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        while (records.isEmpty()) records = consumer.poll(POLL);
        for (ConsumerRecord<byte[], byte[]> record : records) {
            take(record);
            consumer.acknowledge(record);
        }
        for (var error : consumer.commitSync().values()) {
            if (error.isPresent()) throw new KafkaException(error.get());
        }
    }

    /** The records of a poll are acknowledged by the next poll. */
    private void work() throws Exception {
        readFromTheBeginning();
        Map<String, Object> settings = Map.of("max.poll.records", lanes, "share.acknowledgement.mode", "implicit");
        try (var consumer = openConsumer(settings)) {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            while (records.isEmpty()) records = consumer.poll(POLL);
            for (ConsumerRecord<byte[], byte[]> record : records) take(record);
            begin();
            for (boolean isOver = false; !isOver; ) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    take(record);
                    isOver |= !mayBegin();
                    ended();
                }
            }
            consumer.commitSync();
        }
    }

    private KafkaShareConsumer<byte[], byte[]> openConsumer(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(clientOptions);
        settings.put("group.id", topic);
        settings.put("share.acknowledgement.mode", "explicit");
        settings.putAll(more);
        var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    /** Otherwise a group gets only the jobs that are put after its first consumer has joined. */
    private void readFromTheBeginning() throws Exception {
        try (Admin admin = Admin.create(clientOptions)) {
            var group = new ConfigResource(ConfigResource.Type.GROUP, topic);
            var setting = new ConfigEntry("share.auto.offset.reset", "earliest");
            var change = new AlterConfigOp(setting, AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
        }
    }

    private synchronized void take(ConsumerRecord<byte[], byte[]> record) {
        int sequence = littleEndian(record.value()).getInt(0);
        if (seen.get(sequence)) throw new IllegalStateException("job " + sequence + " came twice");
        seen.set(sequence);
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
