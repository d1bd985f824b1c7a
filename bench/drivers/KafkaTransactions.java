/**
 * Transactions of Kafka's Java client, for the failure suite: one command or response per line.
 *
 *   begin LANE                                each lane has a producer of its own, and runs one transaction after another
 *   send LANE TOPIC PARTITION BASE64
 *   offset LANE TOPIC PARTITION OFFSET        of the consumer's group, committed with the transaction
 *   commit LANE                           ->  ended LANE ok
 *                                             ended LANE failed ERROR      nothing of it is committed
 *                                             ended LANE unknown ERROR     the producer cannot determine the outcome
 *   abort LANE                            ->  ended LANE failed ABORTED
 *   poll                                  ->  assigned TOPIC PARTITION, any number of times,
 *                                             record TOPIC PARTITION OFFSET EPOCH BASE64, any number of times, then
 *                                             end, or: error NAME
 *   rewind                                    the next poll begins at the committed offsets
 *
 * Arguments: the prefix of the transactional ids; the topic of the consumer, or "-" for none; settings of all clients,
 * NAME=VALUE; settings of the consumer alone, consumer:NAME=VALUE. The end of the input closes the clients.
 */
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaTransactions {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String OF_CONSUMER = "consumer:";
    /** Attempts per commit, each lasting up to max.block.ms. */
    private static final int COMMIT_TRIES = 10;

    private final Map<String, Object> settings = new HashMap<>();
    private final Map<String, Lane> lanes = new HashMap<>();
    private final String idPrefix;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private boolean mustRewind;
    /** As of the last poll: a member that has lost its partitions since then can commit nothing. */
    private volatile ConsumerGroupMetadata group;

    public static void main(String[] args) throws IOException {
        new KafkaTransactions(args[0], args[1], Arrays.asList(args).subList(2, args.length)).run();
    }

    private KafkaTransactions(String idPrefix, String topic, List<String> arguments) {
        this.idPrefix = idPrefix;
        Map<String, Object> consumerSettings = new HashMap<>();
        for (String argument : arguments) {
            String name = argument.substring(0, argument.indexOf('='));
            String value = argument.substring(argument.indexOf('=') + 1);
            if (name.startsWith(OF_CONSUMER)) consumerSettings.put(name.substring(OF_CONSUMER.length()), value);
            else settings.put(name, value);
        }
        settings.forEach(consumerSettings::putIfAbsent);
        consumer = topic.equals("-") ? null
            : new KafkaConsumer<>(consumerSettings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (consumer != null) consumer.subscribe(List.of(topic), new Assignments());
    }

    private void run() throws IOException {
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in));
        for (String line = orders.readLine(); line != null; line = orders.readLine()) {
            String[] words = line.split(" ");
            if (words[0].equals("poll")) poll();
            else if (words[0].equals("rewind")) mustRewind = true;
            else lanes.computeIfAbsent(words[1], Lane::new).take(words);
        }
        for (Lane lane : lanes.values()) lane.end();
        if (consumer != null) consumer.close();
    }

    private void poll() {
        try {
            if (mustRewind) rewind();
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                answer("record", record.topic(), record.partition(), record.offset(), record.leaderEpoch().orElse(-1),
                    Base64.getEncoder().encodeToString(record.value()));
            }
            group = consumer.groupMetadata();
            answer("end");
        } catch (KafkaException error) {
            System.err.println(error);
            // Some records of this poll may be lost to the consumer.
            mustRewind = true;
            answer("error", nameOf(error));
        }
    }

    private void rewind() {
        consumer.committed(consumer.assignment()).forEach((partition, committed) -> {
            if (committed == null) consumer.seekToBeginning(List.of(partition));
            else consumer.seek(partition, committed);
        });
        mustRewind = false;
    }

    private final class Assignments implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            for (TopicPartition each : partitions) answer("assigned", each.topic(), each.partition());
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
    }

    private final class Lane {
        private final ExecutorService thread = Executors.newSingleThreadExecutor();
        private final String name;
        private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        /** Null after the last producer failed fatally. */
        private KafkaProducer<byte[], byte[]> producer;
        /** Why the transaction cannot be committed. */
        private RuntimeException failure;

        Lane(String name) {
            this.name = name;
        }

        void take(String[] words) {
            thread.execute(() -> {
                switch (words[0]) {
                    case "begin" -> begin();
                    case "send" -> send(words[2], Integer.valueOf(words[3]), Base64.getDecoder().decode(words[4]));
                    case "offset" -> offsets.put(
                        new TopicPartition(words[2], Integer.parseInt(words[3])),
                        new OffsetAndMetadata(Long.parseLong(words[4])));
                    case "commit" -> commit();
                    default -> abort("ABORTED");
                }
            });
        }

        void end() {
            thread.execute(() -> {
                if (producer != null) producer.close();
            });
            thread.shutdown();
        }

        private void begin() {
            failure = null;
            offsets.clear();
            try {
                if (producer == null) {
                    Map<String, Object> own = new HashMap<>(settings);
                    own.put("transactional.id", idPrefix + "-" + name);
                    producer = new KafkaProducer<>(own, new ByteArraySerializer(), new ByteArraySerializer());
                    producer.initTransactions();
                }
                producer.beginTransaction();
            } catch (KafkaException | IllegalStateException error) {
                failure = error;
                discard();
            }
        }

        private void send(String topic, Integer partition, byte[] value) {
            if (failure != null) return;
            try {
                producer.send(new ProducerRecord<>(topic, partition, null, value));
            } catch (KafkaException | IllegalStateException error) {
                failure = error;
            }
        }

        private void commit() {
            try {
                if (failure == null && !offsets.isEmpty()) producer.sendOffsetsToTransaction(offsets, group);
            } catch (KafkaException | IllegalStateException error) {
                failure = error;
            }
            if (failure != null) {
                abort(nameOf(failure));
                return;
            }
            for (int tries = 1; ; tries++) {
                try {
                    producer.commitTransaction();
                    answer("ended", name, "ok");
                    return;
                } catch (TimeoutException error) {
                    if (tries < COMMIT_TRIES) continue;
                    answer("ended", name, "unknown", nameOf(error));
                    discard();
                    return;
                } catch (KafkaException | IllegalStateException error) {
                    failedCommit(error);
                    return;
                }
            }
        }

        /** According to Kafka's documentation, a transaction that can still be aborted was not committed. */
        private void failedCommit(RuntimeException error) {
            System.err.println(error);
            try {
                producer.abortTransaction();
                answer("ended", name, "failed", nameOf(error));
            } catch (KafkaException | IllegalStateException again) {
                answer("ended", name, "unknown", nameOf(error));
                discard();
            }
        }

        /** Aborts a transaction whose commit was not requested. */
        private void abort(String why) {
            try {
                if (producer != null) producer.abortTransaction();
            } catch (KafkaException | IllegalStateException error) {
                System.err.println(error);
                discard();
            }
            answer("ended", name, "failed", why);
        }

        /** The next producer has the same transactional id, so it ends this one's open transaction. */
        private void discard() {
            if (producer != null) producer.close(Duration.ZERO);
            producer = null;
        }
    }

    private static String nameOf(Exception error) {
        return error.getClass().getSimpleName();
    }

    private static synchronized void answer(Object... words) {
        System.out.println(String.join(" ", Arrays.stream(words).map(String::valueOf).toList()));
    }
}
