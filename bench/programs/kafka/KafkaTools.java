// Runs Kafka's command line tools one after another in one process, as starting Java for each takes longer than what most of them do.
//
// A line of the input is a command: what the tool reads, its main class and its arguments, each as base64. A line of the output that
// begins with @ is its outcome: the status, what it printed, and its errors, as base64 again.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;

public class KafkaTools {
    private static final long TIMEOUT_MS = 180_000;

    /** Thrown to end a tool without exiting the process. */
    private static final class Ended extends Error {}

    private static Integer status;
    private static final List<Runnable> hooks = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        PrintStream outcomes = System.out;
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        Exit.setExitProcedure((code, message) -> {
            if (status == null) status = code;
            throw new Ended();
        });
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = Arrays.stream(line.split(" ", -1)).map(KafkaTools::decode).toArray(String[]::new);
            ByteArrayOutputStream output = new ByteArrayOutputStream();
            ByteArrayOutputStream errors = new ByteArrayOutputStream();
            System.setIn(new ByteArrayInputStream(words[0].getBytes(StandardCharsets.UTF_8)));
            System.setOut(new PrintStream(output, true));
            System.setErr(new PrintStream(errors, true));
            status = null;
            Thread tool = new Thread(() -> run(words[1], Arrays.copyOfRange(words, 2, words.length)), "main");
            tool.setDaemon(true);
            tool.start();
            tool.join(TIMEOUT_MS);
            String code = tool.isAlive() ? "late" : String.valueOf(status == null ? 0 : status);
            hooks.forEach(Runnable::run);
            hooks.clear();
            outcomes.println("@" + code + " " + encode(output) + " " + encode(errors));
            outcomes.flush();
        }
    }

    private static void run(String mainClass, String[] args) {
        try {
            Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object) args);
        } catch (InvocationTargetException thrown) {
            if (status != null) return;
            status = 1;
            thrown.getCause().printStackTrace();
        } catch (ReflectiveOperationException wrong) {
            status = 1;
            wrong.printStackTrace();
        }
    }

    private static String decode(String word) {
        return new String(Base64.getDecoder().decode(word), StandardCharsets.UTF_8);
    }

    private static String encode(ByteArrayOutputStream bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }
}
