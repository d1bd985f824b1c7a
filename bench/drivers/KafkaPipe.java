/**
 * Kafka's Java client at the end of a pipe, for the failure suite: one command or response per line.
 *
 *   produce  send ID TOPIC PARTITION BASE64  ->  ok ID OFFSET
 *                                                fail ID ERROR    refused: in no log
 *                                                info ID ERROR    of unknown outcome
 *                                                fatal ID ERROR   the same, and this producer sends no more
 *   consume  seek TOPIC PARTITION OFFSET         reads this partition too, from there
 *            poll                            ->  record TOPIC PARTITION OFFSET EPOCH BASE64, any number of times, then
 *                                                end, or: error NAME TOPIC PARTITION TEXT
 *
 * The first argument is "produce" or "consume", the others are settings of the client, NAME=VALUE. The end of the input
 * closes the client.
 */
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class KafkaPipe {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration CLOSE = Duration.ofSeconds(30);

    public static void main(String[] args) throws IOException {
        Map<String, Object> settings = new HashMap<>();
        for (String arg : Arrays.asList(args).subList(1, args.length)) {
            settings.put(arg.substring(0, arg.indexOf('=')), arg.substring(arg.indexOf('=') + 1));
        }
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in));
        if (args[0].equals("produce")) produce(settings, orders);
        else consume(settings, orders);
    }

    private static void produce(Map<String, Object> settings, BufferedReader orders) throws IOException {
        var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        for (String line = orders.readLine(); line != null; line = orders.readLine()) {
            String[] words = line.split(" ");
            String id = words[1];
            byte[] value = Base64.getDecoder().decode(words[4]);
            var record = new ProducerRecord<byte[], byte[]>(words[2], Integer.valueOf(words[3]), null, value);
            try {
                producer.send(record, (metadata, error) -> {
                    if (error == null) answer("ok", id, metadata.offset());
                    else answer(isRefusal(error) ? "fail" : "info", id, nameOf(error));
                });
            } catch (KafkaException | IllegalStateException error) {
                System.err.println(error);
                answer("fatal", id, nameOf(error));
            }
        }
        producer.close(CLOSE);
    }

    private static boolean isRefusal(Exception error) {
        return error instanceof RecordTooLargeException || error instanceof InvalidTimestampException;
    }

    private static void consume(Map<String, Object> settings, BufferedReader orders) throws IOException {
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            for (String line = orders.readLine(); line != null; line = orders.readLine()) {
                String[] words = line.split(" ");
                if (words[0].equals("poll")) poll(consumer);
                else seek(consumer, new TopicPartition(words[1], Integer.parseInt(words[2])), Long.parseLong(words[3]));
            }
        }
    }

    private static void seek(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition, long offset) {
        Set<TopicPartition> partitions = new HashSet<>(consumer.assignment());
        if (partitions.add(partition)) consumer.assign(partitions);
        consumer.seek(partition, offset);
    }

    private static void poll(KafkaConsumer<byte[], byte[]> consumer) {
        try {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                answer("record", record.topic(), record.partition(), record.offset(), record.leaderEpoch().orElse(-1),
                    Base64.getEncoder().encodeToString(record.value()));
            }
            answer("end");
        } catch (OffsetOutOfRangeException error) {
            TopicPartition partition = error.partitions().iterator().next();
            answer("error", "OFFSET_OUT_OF_RANGE", partition.topic(), partition.partition(), textOf(error));
        } catch (KafkaException error) {
            answer("error", nameOf(error), "-", -1, textOf(error));
        }
    }

    private static String nameOf(Exception error) {
        return error.getClass().getSimpleName();
    }

    private static String textOf(Exception error) {
        return String.valueOf(error.getMessage()).replace('\n', ' ');
    }

    private static synchronized void answer(Object... words) {
        System.out.println(String.join(" ", Arrays.stream(words).map(String::valueOf).toList()));
    }
}
