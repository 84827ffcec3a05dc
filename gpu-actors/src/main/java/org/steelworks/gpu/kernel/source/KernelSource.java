package org.steelworks.gpu.kernel.source;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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
    /** The translated lines of all definitions. */
    private final List<String> lines;

    private KernelSource(SortedMap<String, String> files, List<String> lines) {
        this.files = files;
        this.lines = lines;
    }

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

    /** Returns this source with a further file, whose definitions replace those of the same name. */
    public KernelSource replacing(String file, String text) {
        check(file, text);
        SortedMap<String, String> allFiles = new TreeMap<>(files);
        allFiles.put(file, text);
        SortedMap<String, String> kernels = kernels();
        kernels.putAll(new KernelSource(allFiles, new KernelSyntax(allFiles).translate(text)).kernels());
        return ofKernels(allFiles, kernels);
    }

    /**
     * Adds the kernels of a variant of this source. A kernel gets a copy with the prefix if its text or that of a
     * callee differs in the variant.
     *
     * @param roots the kernels of the variant that Java calls
     */
    public KernelSource withVariant(String prefix, KernelSource variant, Collection<String> roots) {
        SortedMap<String, String> kernels = kernels();
        SortedMap<String, String> used = variant.kernels(roots);
        Set<String> copied = new HashSet<>();
        boolean grew = true;
        while (grew) {
            grew = copied.addAll(used.keySet().stream()
                    .filter(name -> !used.get(name).equals(kernels.get(name))
                            || callees(used.get(name)).anyMatch(copied::contains))
                    .toList());
        }
        for (String name : copied) {
            String text = CALL.matcher(used.get(name))
                    .replaceAll(call ->
                            copied.contains(call.group(1)) ? "self." + prefix + call.group(1) + "(" : call.group());
            kernels.put(prefix + name, text.replaceFirst("def ", "def " + prefix));
        }
        return ofKernels(variant.files, kernels);
    }

    /**
     * Adds a copy of each named kernel that this source has, with the prefix. The copy calls a function's counterpart
     * with that prefix, where there is one.
     */
    public KernelSource withRedirectedCopies(String prefix, Collection<String> names) {
        Map<String, String> originals = kernels();
        SortedMap<String, String> kernels = new TreeMap<>(originals);
        for (String name : names.stream().filter(originals::containsKey).toList()) {
            String text = CALL.matcher(originals.get(name))
                    .replaceAll(call -> originals.containsKey(prefix + call.group(1))
                            ? "self." + prefix + call.group(1) + "("
                            : call.group());
            kernels.put(prefix + name, text.replaceFirst("def ", "def " + prefix));
        }
        return ofKernels(files, kernels);
    }

    /** Returns the variant that {@link #withVariant} has added, under the names without its prefix. */
    public KernelSource variant(String prefix) {
        SortedMap<String, String> kernels = kernels();
        kernels().forEach((name, text) -> {
            if (name.startsWith(prefix)) {
                kernels.remove(name);
                kernels.put(name.substring(prefix.length()), text.replace(prefix, ""));
            }
        });
        return ofKernels(files, kernels);
    }

    private static KernelSource ofKernels(SortedMap<String, String> files, SortedMap<String, String> kernels) {
        return new KernelSource(
                files, kernels.values().stream().flatMap(String::lines).toList());
    }

    private static Stream<String> callees(String text) {
        return CALL.matcher(text).results().map(call -> call.group(1));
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
                callees(text).forEach(pending::add);
            }
        }
        return reached;
    }
}
