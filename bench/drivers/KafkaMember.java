/**
 * A member of a consumer group with Kafka's Java client, for the failure suite. It writes its history to standard output: the
 * events of ../src/verify/chaos/groups/group-event.ts, those of a record before its offset is committed.
 *
 * Arguments: the topic, the ms between two commits, and settings of the consumer, NAME=VALUE. The end of the input closes it.
 */
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

public final class KafkaMember implements ConsumerRebalanceListener {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final double NS_PER_MS = 1e6;
    private static final double SLOW_CHANCE = 0.05;
    private static final int SLOW_MS_MAX = 5;

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final double commitIntervalMs;
    /** Next offsets of what was processed since the last commit. */
    private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
    private volatile boolean isClosing;

    public static void main(String[] args) throws Exception {
        Map<String, Object> settings = new HashMap<>();
        for (String arg : Arrays.asList(args).subList(2, args.length)) {
            settings.put(arg.substring(0, arg.indexOf('=')), arg.substring(arg.indexOf('=') + 1));
        }
        new KafkaMember(settings, Double.parseDouble(args[1])).run(args[0]);
    }

    private KafkaMember(Map<String, Object> settings, double commitIntervalMs) {
        consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        this.commitIntervalMs = commitIntervalMs;
        Thread input = new Thread(this::awaitEnd);
        input.setDaemon(true);
        input.start();
    }

    private void awaitEnd() {
        try {
            while (System.in.read() >= 0) {}
        } catch (IOException error) {
            System.err.println(error);
        }
        isClosing = true;
    }

    private void run(String topic) throws InterruptedException {
        consumer.subscribe(List.of(topic), this);
        double committedMs = nowMs();
        while (!isClosing) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) process(record);
            if (nowMs() - committedMs < commitIntervalMs) continue;
            commit();
            committedMs = nowMs();
        }
        commit();
        consumer.close();
    }

    private void process(ConsumerRecord<byte[], byte[]> record) throws InterruptedException {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        if (random.nextDouble() < SLOW_CHANCE) Thread.sleep(random.nextInt(SLOW_MS_MAX));
        append("processed", "\"partition\":" + record.partition() + ",\"offset\":" + record.offset());
        var partition = new TopicPartition(record.topic(), record.partition());
        uncommitted.put(partition, new OffsetAndMetadata(record.offset() + 1));
    }

    private void commit() {
        if (uncommitted.isEmpty()) return;
        try {
            consumer.commitSync(uncommitted);
            String offsets = uncommitted.entrySet().stream()
                .map(entry -> "[" + entry.getKey().partition() + "," + entry.getValue().offset() + "]")
                .collect(Collectors.joining(","));
            append("committed", "\"offsets\":[" + offsets + "]");
            uncommitted.clear();
        } catch (CommitFailedException error) {
            append("fenced", "\"code\":\"CommitFailedException\"");
            uncommitted.clear();
        } catch (KafkaException error) {
            // The next commit covers these offsets too.
            System.err.println(error);
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        int epoch = consumer.groupMetadata().generationId();
        append("assigned", numbersOf(partitions) + ",\"memberEpoch\":" + epoch);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        commit();
        uncommitted.keySet().removeAll(partitions);
        append("revoked", numbersOf(partitions));
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        uncommitted.keySet().removeAll(partitions);
        append("lost", numbersOf(partitions) + ",\"code\":\"LOST\"");
    }

    private static String numbersOf(Collection<TopicPartition> partitions) {
        return partitions.stream()
            .map(partition -> String.valueOf(partition.partition()))
            .collect(Collectors.joining(",", "\"partitions\":[", "]"));
    }

    private static void append(String kind, String fields) {
        System.out.println("{\"kind\":\"" + kind + "\"," + fields + ",\"at\":" + nowMs() + "}");
    }

    /** Reads the monotonic clock that all processes of this machine share. */
    private static double nowMs() {
        return System.nanoTime() / NS_PER_MS;
    }
}
