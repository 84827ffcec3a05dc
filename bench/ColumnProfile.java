import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.read.input.RowFile;
import org.steelworks.data.read.sheet.TableLayout;

/**
 * Times the first detection of a table's columns, which reads all rows, beside reading alone.
 *
 * <p>Run it with the class path of a build: {@code java -Xmx128m -cp CLASS_PATH bench/ColumnProfile.java FILE}.
 */
public final class ColumnProfile {
    private ColumnProfile() {}

    public static void main(String[] arguments) throws IOException {
        Path path = Path.of(arguments[0]);
        RowFile file = RowFile.of(path, TableLayout.ofTexts(List.of()));
        long rows = file.forFirst(Long.MAX_VALUE, row -> {});
        long start = System.nanoTime();
        file.forEach(row -> {});
        long read = System.nanoTime();
        DataLayout layout = DataLayout.of(List.of(path), Map.of(), false);
        long profiled = System.nanoTime();
        layout.roles().lines().forEach(System.out::println);
        System.out.printf(
                "%,d rows: reading %.2f s, reading and profiling %.2f s%n",
                rows, (read - start) / 1e9, (profiled - read) / 1e9);
    }
}
