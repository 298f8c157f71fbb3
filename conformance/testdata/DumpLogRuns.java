import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.DumpLogSegments;

/**
 * Runs kafka-dump-log (Kafka 4.4 or later) many times in one JVM: DumpLogRuns DIR.
 * DIR/runs has one command line per line, with tabs between the arguments. The standard
 * output and the exit code of line N (from 0) are written to DIR/N.out and DIR/N.exit.
 */
public class DumpLogRuns {
    static class Exited extends Error {
        final int status;

        Exited(int status) {
            this.status = status;
        }
    }

    public static void main(String[] args) throws Exception {
        Exit.setExitProcedure((status, message) -> { throw new Exited(status); });
        Path dir = Path.of(args[0]);
        List<String> runs = Files.readAllLines(dir.resolve("runs"));
        for (int i = 0; i < runs.size(); i++) {
            int status = 0;
            try (PrintStream out = new PrintStream(dir.resolve(i + ".out").toFile(), StandardCharsets.UTF_8)) {
                System.setOut(out);
                DumpLogSegments.main(runs.get(i).split("\t"));
            } catch (Exited e) {
                status = e.status;
            } catch (Exception e) {
                status = 1; // what the JVM exits with after an uncaught exception
            }
            Files.writeString(dir.resolve(i + ".exit"), Integer.toString(status));
        }
    }
}
