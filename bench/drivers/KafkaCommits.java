/**
 * Groups that commit offsets one after another through Kafka's AdminClient, with the load of ../src/perf/groups/commit-load.ts.
 *
 * Arguments and output are those of KafkaLoad.java.
 */
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

public final class KafkaCommits {
    private static final double NS_PER_SECOND = 1e9;

    private final Map<String, String> options = new HashMap<>();
    private final Map<String, Object> clientOptions = new HashMap<>();
    private final ConcurrentLinkedQueue<Long> latencies = new ConcurrentLinkedQueue<>();
    private final TopicPartition place;

    public static void main(String[] args) throws Exception {
        new KafkaCommits(args).run();
    }

    private KafkaCommits(String[] args) {
        for (String arg : args) {
            int at = arg.indexOf('=');
            String name = arg.substring(0, at);
            if (name.startsWith("client.")) clientOptions.put(name.substring("client.".length()), arg.substring(at + 1));
            else options.put(name, arg.substring(at + 1));
        }
        place = new TopicPartition(options.get("topic"), 0);
    }

    private void run() throws Exception {
        List<Admin> clients = new ArrayList<>();
        for (int i = 0; i < number("clientCount"); i++) clients.add(Admin.create(clientOptions));
        List<Group> groups = new ArrayList<>();
        for (int i = 0; i < number("groupCount"); i++) {
            groups.add(new Group(clients.get(i % clients.size()), options.get("topic") + "-" + i));
        }
        // The first commits find the coordinators.
        for (Group group : groups) group.commitUntil(0).get();
        commitFor("warmUpSeconds", groups);
        latencies.clear();
        System.out.println("measuring");
        long startNs = System.nanoTime();
        commitFor("secondsMax", groups);
        double seconds = (System.nanoTime() - startNs) / NS_PER_SECOND;
        int count = latencies.size();
        ByteBuffer bytes = ByteBuffer.allocate(count * Double.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (long latencyNs : latencies) bytes.putDouble(latencyNs);
        Files.write(Path.of(options.get("latencies") + "commit"), bytes.array());
        System.out.println("done " + count + " " + count + " " + seconds);
        System.in.read();
        for (Group group : groups) group.check();
        for (Admin client : clients) client.close();
    }

    private int number(String name) {
        return Integer.parseInt(options.get(name));
    }

    private void commitFor(String option, List<Group> groups) throws Exception {
        long endNs = System.nanoTime() + (long) (Double.parseDouble(options.get(option)) * NS_PER_SECOND);
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        for (Group group : groups) ends.add(group.commitUntil(endNs));
        for (CompletableFuture<Void> end : ends) end.get();
    }

    private final class Group {
        private final Admin client;
        private final String groupId;
        private long acknowledged = 0;

        private Group(Admin client, String groupId) {
            this.client = client;
            this.groupId = groupId;
        }

        /** Commits at least once. */
        private CompletableFuture<Void> commitUntil(long endNs) {
            CompletableFuture<Void> ended = new CompletableFuture<>();
            commitNext(endNs, ended);
            return ended;
        }

        private void commitNext(long endNs, CompletableFuture<Void> ended) {
            long offset = acknowledged + 1;
            long sentNs = System.nanoTime();
            client.alterConsumerGroupOffsets(groupId, Map.of(place, new OffsetAndMetadata(offset))).all()
                .whenComplete((none, error) -> {
                    if (error != null) {
                        ended.completeExceptionally(error);
                        return;
                    }
                    acknowledged = offset;
                    latencies.add(System.nanoTime() - sentNs);
                    if (System.nanoTime() < endNs) commitNext(endNs, ended);
                    else ended.complete(null);
                });
        }

        private void check() throws Exception {
            long found = client.listConsumerGroupOffsets(groupId).partitionsToOffsetAndMetadata().get().get(place).offset();
            if (found == acknowledged) return;
            throw new IllegalStateException(groupId + " has committed " + acknowledged + ", and has " + found);
        }
    }
}
