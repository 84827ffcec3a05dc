package org.steelworks.ops.platform.version;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.core.id.JobId;
import org.steelworks.data.document.Document;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.text.tokens.Tokenizer;

/**
 * An eight-digit hexadecimal checksum of the program's classes and resources. It is the same for jars and class
 * folders.
 */
final class CodeDigest {
    /** One class from each module. */
    private static final List<Class<?>> MODULES = List.of(
            JobId.class,
            Tokenizer.class,
            Document.class,
            DeviceSettings.class,
            Manifest.class,
            EvalTask.class,
            CodeDigest.class);

    /** Jar metadata, which depends on the packaging and not on the code. */
    private static final String JAR_METADATA = "META-INF/";

    private CodeDigest() {}

    static String ofThisProgram() throws IOException {
        SortedMap<String, Long> files = new TreeMap<>();
        for (Class<?> module : MODULES) {
            try {
                Path location = Path.of(module.getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI());
                files.putAll(files(location));
            } catch (URISyntaxException e) {
                throw new IOException("the program's own files cannot be found: " + e.getMessage(), e);
            }
        }
        return of(files);
    }

    /** The checksum of each file in a jar or folder, except those under {@link #JAR_METADATA}. */
    static SortedMap<String, Long> files(Path location) throws IOException {
        SortedMap<String, Long> files = new TreeMap<>();
        if (Files.isDirectory(location)) {
            try (Stream<Path> all = Files.walk(location)) {
                for (Path file : all.filter(Files::isRegularFile).toList()) {
                    CRC32 sum = new CRC32();
                    sum.update(Files.readAllBytes(file));
                    files.put(location.relativize(file).toString(), sum.getValue());
                }
            }
        } else {
            try (ZipFile jar = new ZipFile(location.toFile())) {
                jar.stream().filter(entry -> !entry.isDirectory()).forEach(entry -> put(files, entry));
            }
        }
        files.keySet().removeIf(name -> name.startsWith(JAR_METADATA));
        return files;
    }

    private static void put(SortedMap<String, Long> files, ZipEntry entry) {
        files.put(entry.getName(), entry.getCrc());
    }

    private static String of(SortedMap<String, Long> files) {
        CRC32 sum = new CRC32();
        files.forEach((name, crc) -> sum.update((name + "=" + crc + "\n").getBytes(StandardCharsets.UTF_8)));
        return String.format("%08x", sum.getValue());
    }
}
