package org.steelworks.ops.platform.version;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * An eight-digit hexadecimal checksum of the program's classes and resources. It is the same for jars and class
 * folders.
 */
final class CodeDigest {
    /** One class from each module, below {@code org.steelworks}. They are names, because some are in higher modules. */
    private static final List<String> MODULES = List.of(
            "core.id.JobId",
            "core.spec.ModelSpec",
            "text.tokens.Tokenizer",
            "data.document.Document",
            "gpu.kernel.DeviceSettings",
            "checkpoint.format.Manifest",
            "eval.task.EvalTask",
            "ops.platform.version.CodeDigest",
            "ops.node.http.HttpSettings",
            "ops.serve.ServeServer",
            "ops.lab.LabCluster",
            "ops.cli.SteelMain");

    /** Jar metadata, which depends on the packaging and not on the code. */
    private static final String JAR_METADATA = "META-INF/";

    private CodeDigest() {}

    static String ofThisProgram() throws IOException {
        SortedMap<String, Long> files = new TreeMap<>();
        for (Path location : moduleLocations()) {
            files.putAll(files(location));
        }
        return of(files);
    }

    /** The jar or folder of each module on the class path. */
    static List<Path> moduleLocations() throws IOException {
        List<Path> locations = new ArrayList<>();
        for (String module : MODULES) {
            String file = "org/steelworks/" + module.replace('.', '/') + ".class";
            URL url = CodeDigest.class.getClassLoader().getResource(file);
            if (url != null) {
                locations.add(container(url, file));
            }
        }
        return locations;
    }

    private static Path container(URL url, String file) throws IOException {
        String text = url.toString();
        String root = text.substring(0, text.length() - file.length());
        try {
            return Path.of(new URI(root.replaceFirst("^jar:(.*)!/$", "$1")));
        } catch (URISyntaxException e) {
            throw new IOException("the program's own files cannot be found: " + e.getMessage(), e);
        }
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
