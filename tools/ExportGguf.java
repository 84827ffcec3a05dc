import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.ops.run.export.ModelExporter;

/** Exports each given model folder to {@code model.gguf} inside it, in f32 and in one JVM. See check_gguf.py. */
public final class ExportGguf {
    private static final class Silent implements ModelExporter.Listener {
        @Override
        public void accept(String message) {}

        @Override
        public void onProgress(long done, long total) {}

        @Override
        public void close() {}
    }

    public static void main(String[] folders) {
        for (String name : folders) {
            Path folder = Path.of(name);
            try {
                new ModelExporter(folder, null, null, new Silent())
                        .toGguf("model", GgufType.F32, folder.resolve("model.gguf"))
                        .notes()
                        .forEach(note -> System.out.println(folder.getFileName() + ": note: " + note));
            } catch (IOException | RuntimeException e) {
                System.out.println(folder.getFileName() + ": " + e);
            }
        }
    }
}
