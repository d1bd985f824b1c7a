// Writes or reads with Kafka's Java client, any version from 2.8: see README.md.
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class KafkaClient {
    public static void main(String[] args) throws Exception {
        Properties settings = new Properties();
        String file = System.getenv("KAFKA_PROPERTIES");
        if (file != null) settings.load(Files.newBufferedReader(Path.of(file)));
        settings.put("bootstrap.servers", args[1]);
        settings.put("client.id", "java");
        if (args[0].equals("write")) write(settings, args[2], Integer.parseInt(args[3]));
        else if (args[0].equals("resume")) resume(settings, args[2], args[3]);
        else if (args[0].equals("follow")) follow(settings, args[2], args[3]);
        else if (args[0].equals("pipe")) pipe(settings, args[2], args.length > 3 ? args[3] : null);
        else read(settings, args[2], args[3]);
    }

    static void write(Properties settings, String topic, int count) throws Exception {
        settings.put("compression.type", "gzip");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int number = 0; number < count; number++) {
                producer.send(new ProducerRecord<>(topic, "key-" + number, "java-" + number)).get();
            }
        }
    }

    static void resume(Properties settings, String topic, String group) {
        settings.put("group.id", group);
        Thread input = new Thread(() -> new Scanner(System.in).hasNext());
        input.setDaemon(true);
        input.start();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (input.isAlive()) {
                for (ConsumerRecord<String, String> each : consumer.poll(Duration.ofMillis(100))) {
                    System.out.println(each.partition() + " " + each.offset() + " " + each.value());
                }
            }
        }
    }

    static void follow(Properties settings, String topic, String group) {
        // Log4j would write errors to the standard output, without line breaks.
        System.setProperty("log4j2.level", "OFF");
        Properties writing = (Properties) settings.clone();
        writing.putAll(Map.of("request.timeout.ms", "10000", "delivery.timeout.ms", "20000"));
        Thread writer = new Thread(() -> {
            try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
                for (Scanner lines = new Scanner(System.in); lines.hasNext(); ) {
                    String value = lines.next();
                    producer.send(new ProducerRecord<>(topic, value, value),
                        (metadata, error) -> System.out.println((error == null ? "acked " : "failed ") + value));
                }
            }
        });
        writer.start();
        settings.putAll(Map.of("group.id", group, "auto.offset.reset", "earliest"));
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (writer.isAlive()) {
                for (ConsumerRecord<String, String> each : consumer.poll(Duration.ofMillis(100))) System.out.println("read " + each.value());
            }
        }
    }

    static void pipe(Properties settings, String topic, String transactionalId) throws Exception {
        System.setProperty("log4j2.level", "OFF");
        settings.putAll(Map.of("enable.idempotence", "true", "batch.size", "1", "linger.ms", "0"));
        if (transactionalId != null) settings.put("transactional.id", transactionalId);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            if (transactionalId != null) producer.initTransactions();
            for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
                var values = Arrays.stream(lines.nextLine().split(" "));
                if (transactionalId != null) producer.beginTransaction();
                for (var sent : values.map(value -> producer.send(new ProducerRecord<>(topic, value))).toList()) sent.get();
                if (transactionalId != null) producer.commitTransaction();
                System.out.println("acked");
            }
        }
    }

    static void read(Properties settings, String topic, String group) {
        settings.put("group.id", group);
        settings.put("auto.offset.reset", "earliest");
        settings.put("enable.auto.commit", "false");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                for (ConsumerRecord<String, String> each : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(each.offset() + " " + each.value());
                }
                Set<TopicPartition> partitions = consumer.assignment();
                Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
                if (!partitions.isEmpty() && partitions.stream().allMatch(p -> consumer.position(p) >= ends.get(p))) break;
            }
            consumer.commitSync();
        }
    }
}
