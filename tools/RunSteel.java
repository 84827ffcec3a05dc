import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.steelworks.ops.cli.SteelMain;
import org.steelworks.ops.cli.console.Streams;

/**
 * Runs the steel commands of a file in one JVM. The fields of a line are separated by tabs: the file for standard input,
 * the file for standard output, and the arguments. See check_edits.py.
 */
public final class RunSteel {
    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        Method execute = SteelMain.class.getDeclaredMethod("execute", Streams.class, String[].class);
        execute.setAccessible(true);
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] fields = line.split("\t", -1);
            try (InputStream in = Files.newInputStream(Path.of(fields[0]));
                    PrintWriter out = new PrintWriter(Files.newBufferedWriter(Path.of(fields[1])))) {
                Streams streams = new Streams(in, out, new PrintWriter(System.err, true), false);
                execute.invoke(null, streams, Arrays.copyOfRange(fields, 2, fields.length));
            }
        }
        System.exit(0);
    }
}
