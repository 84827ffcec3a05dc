import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.ops.run.files.ReplyFiles;

/**
 * Part of episodes.py: {@code RecordCost RUN FOLDER} records a run's entries again in a new folder. Each is looked up,
 * appended durably, and looked up again. Prints one line of JSON for each entry.
 */
public final class RecordCost {
    private RecordCost() {}

    public static void main(String[] arguments) throws IOException {
        ObjectMapper json = new ObjectMapper();
        ReplyFiles record = ReplyFiles.writer(Files.createDirectory(Path.of(arguments[1])), () -> 0, 1);
        for (Path file : ReplyFiles.list(Path.of(arguments[0]))) {
            for (String text : Files.readAllLines(file)) {
                JsonNode line = json.readTree(text);
                long step = line.required("step").asLong();
                ReplyKey key = new ReplyKey(step, Digest128.parse(line.required("samples").asText()));
                String entry = line.required("entry").toString();
                long startNs = System.nanoTime();
                record.entries(key);
                record.append(key, entry);
                record.entries(key);
                double seconds = (System.nanoTime() - startNs) / 1e9;
                int bytes = entry.getBytes(StandardCharsets.UTF_8).length;
                System.out.println(json.writeValueAsString(Map.of("step", step, "seconds", seconds, "bytes", bytes)));
            }
        }
    }
}
