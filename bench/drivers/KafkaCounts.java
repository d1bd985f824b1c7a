import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;

/**
 * Counts the records of each key in tumbling windows with Kafka Streams, and writes each closed window once.
 * Arguments: bootstrap, input topic, window size and grace in ms, state directory.
 * Each line of standard input, `APPLICATION STORE`, replaces the running application. It writes to the topic of its name.
 */
public class KafkaCounts {
  public static void main(String[] args) throws Exception {
    // A warning for each late record would slow it down.
    Configurator.setLevel("org.apache.kafka.streams", Level.ERROR);
    var lines = new BufferedReader(new InputStreamReader(System.in));
    KafkaStreams streams = null;
    for (String line; (line = lines.readLine()) != null; ) {
      if (streams != null) streams.close();
      String[] words = line.split(" ");
      var builder = new StreamsBuilder();
      var store = words[1].equals("memory") ? Materialized.StoreType.IN_MEMORY : Materialized.StoreType.ROCKS_DB;
      builder.stream(args[1], Consumed.with(Serdes.String(), Serdes.ByteArray()))
          .groupByKey()
          .windowedBy(TimeWindows.ofSizeAndGrace(millis(args[2]), millis(args[3])))
          .count(Materialized.as(store))
          .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
          .toStream()
          .map((key, count) -> KeyValue.pair(key.window().start() + "/" + key.key(), count.toString()))
          .to(words[0], Produced.with(Serdes.String(), Serdes.String()));
      var properties = new Properties();
      properties.put(StreamsConfig.APPLICATION_ID_CONFIG, words[0]);
      properties.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
      properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
      properties.put(StreamsConfig.STATE_DIR_CONFIG, args[4]);
      streams = new KafkaStreams(builder.build(), properties);
      streams.start();
    }
    if (streams != null) streams.close();
  }

  private static Duration millis(String text) {
    return Duration.ofMillis(Long.parseLong(text));
  }
}
