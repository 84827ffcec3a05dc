package org.steelworks.gpu.kernel.source;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of all kernel files: method definitions in TorchScript, without indentation, which together are the methods
 * of one module class. {@link KernelSyntax} translates their PyTorch spellings.
 */
public final class KernelSource {
    /** Name of the module class. The files of earlier builds name it as the type of {@code self}. */
    static final String CLASS_NAME = "Kernels";

    private static final List<String> LINE_STARTS = List.of("def ", ") -> ", "#", "  ");
    private static final Pattern DEFINITION = Pattern.compile("def (\\w+)\\(");
    private static final Pattern CALL = Pattern.compile("\\bself\\)?\\.(\\w+)\\(");

    private final SortedMap<String, String> files;
    /** The translated lines of all files, in order of the files' names. */
    private final List<String> lines;

    private KernelSource(SortedMap<String, String> files) {
        this.files = files;
        KernelSyntax syntax = new KernelSyntax(files);
        this.lines = files.values().stream()
                .flatMap(text -> syntax.translate(text).stream())
                .toList();
    }

    /**
     * Checks that each file holds only definitions and constants.
     *
     * @param files file name to text
     */
    public static KernelSource of(Map<String, String> files) {
        if (files.isEmpty()) {
            throw new IllegalArgumentException("there are no kernel files");
        }
        files.forEach(KernelSource::check);
        return new KernelSource(new TreeMap<>(files));
    }

    private static void check(String name, String text) {
        int lineNumber = 0;
        for (String line : text.split("\n", -1)) {
            lineNumber++;
            boolean validStart =
                    line.isEmpty() || LINE_STARTS.stream().anyMatch(line::startsWith) || KernelSyntax.isConstant(line);
            if (!validStart || line.indexOf('\t') >= 0 || line.indexOf('\r') >= 0) {
                throw new IllegalArgumentException("kernel file " + name + ", line " + lineNumber
                        + ": must be empty, a comment, a constant, a definition or indented by spaces: " + line);
            }
        }
    }

    /** The module as one source file. */
    String moduleText() {
        StringBuilder text = new StringBuilder("class " + CLASS_NAME + "(Module):\n"
                + "  __parameters__ = []\n  __buffers__ = []\n  training : bool\n");
        lines.forEach(line -> text.append("  ").append(line).append('\n'));
        return text.toString();
    }

    /** SHA-256 over file names and texts, in order of names; 64 hexadecimal digits. */
    public String digest() {
        return digest(files);
    }

    /** SHA-256 over names and texts, in order of names. */
    static String digest(SortedMap<String, String> texts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            texts.forEach((name, text) -> {
                digest.update(name.getBytes(StandardCharsets.UTF_8));
                digest.update((byte) 0);
                digest.update(text.getBytes(StandardCharsets.UTF_8));
                digest.update((byte) 0);
            });
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime has no SHA-256", e);
        }
    }

    /** The translated text of every kernel by name, without comments and empty lines. */
    public SortedMap<String, String> kernels() {
        SortedMap<String, String> kernels = new TreeMap<>();
        String name = "";
        for (String line : lines) {
            Matcher definition = DEFINITION.matcher(line);
            if (definition.lookingAt()) {
                name = definition.group(1);
            }
            kernels.merge(name, line + "\n", String::concat);
        }
        return kernels;
    }

    /** Returns the sources of the named kernels and their transitive callees. */
    public SortedMap<String, String> kernels(Collection<String> roots) {
        SortedMap<String, String> all = kernels();
        SortedMap<String, String> reached = new TreeMap<>();
        Deque<String> pending = new ArrayDeque<>(roots);
        while (!pending.isEmpty()) {
            String name = pending.remove();
            String text = all.get(name);
            if (text == null) {
                throw new IllegalArgumentException("there is no kernel " + name);
            }
            if (reached.put(name, text) == null) {
                CALL.matcher(text).results().map(call -> call.group(1)).forEach(pending::add);
            }
        }
        return reached;
    }
}
