package org.steelworks.gpu.kernel.source;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the PyTorch spellings of the kernel files that libtorch's loader of TorchScript does not know. Text without
 * them stays as it is, so the kernels of earlier builds keep their digests.
 *
 * <ul>
 *   <li>A top-level line {@code NAME = 3} defines an integer constant for all files.
 *   <li>Dtypes and module paths, such as {@code torch.float32} and {@code F.silu}, become codes and operator names.
 *   <li>{@code x[:, :, a:b]} becomes one slice of that dimension. The loader would also slice the leading ones. The
 *       bounds must not contain commas or colons, and may contain only one level of square brackets.
 *   <li>Comments are removed, and lines that continue inside brackets are joined.
 * </ul>
 */
final class KernelSyntax {
    private static final Map<String, String> SPELLINGS = Map.ofEntries(
            Map.entry("torch.int16", "2"),
            Map.entry("torch.int32", "3"),
            Map.entry("torch.int64", "4"),
            Map.entry("torch.float32", "6"),
            Map.entry("torch.float64", "7"),
            Map.entry("torch.bool", "11"),
            Map.entry("torch.bfloat16", "15"),
            Map.entry("torch.dtype", "int"),
            Map.entry("torch.contiguous_format", "0"),
            Map.entry("torch.autograd.grad", "torch.grad"),
            Map.entry("torch.linalg.vector_norm", "torch.linalg_vector_norm"),
            Map.entry("math.inf", "inf"));

    private static final Map<String, String> MODULES = Map.of("F.", "torch.", "torch.ops.", "ops.");

    private static final Pattern CONSTANT = Pattern.compile("([A-Z][A-Z0-9_]+) = (\\d+)");
    private static final Pattern DOTTED_NAME = Pattern.compile("(?<![\\w.])[A-Za-z_]\\w*(?:\\.\\w+)*");
    private static final String BOUND = "((?:[^\\[\\]:,]|\\[\\w+])*)";
    private static final Pattern INNER_SLICE = Pattern.compile("\\[((?::, )+)" + BOUND + ":" + BOUND + "]");

    private final Map<String, String> replacements = new HashMap<>(SPELLINGS);

    /**
     * Collects the constants of all files.
     *
     * @throws IllegalArgumentException if a constant is defined twice
     */
    KernelSyntax(Map<String, String> files) {
        files.forEach((file, text) -> text.lines()
                .map(line -> CONSTANT.matcher(withoutComment(line)))
                .filter(Matcher::matches)
                .forEach(constant -> {
                    if (replacements.put(constant.group(1), constant.group(2)) != null) {
                        throw new IllegalArgumentException("kernel file " + file + " defines " + constant.group(1)
                                + " a second time: constants are shared by all files, so rename one");
                    }
                }));
    }

    static boolean isConstant(String line) {
        return CONSTANT.matcher(withoutComment(line)).matches();
    }

    /** Returns a file's statements and definitions in TorchScript, one for each line. */
    List<String> translate(String text) {
        List<String> statements = new ArrayList<>();
        StringBuilder statement = new StringBuilder();
        long depth = 0;
        for (String line : text.lines().map(KernelSyntax::withoutComment).toList()) {
            if (line.isBlank() || isConstant(line)) {
                continue;
            }
            statement.append(depth == 0 ? line : " " + line.strip());
            depth += count(line, "([") - count(line, ")]");
            if (depth == 0) {
                statements.add(translateStatement(statement.toString()));
                statement.setLength(0);
            }
        }
        if (depth != 0) {
            throw new IllegalArgumentException("a kernel has unbalanced brackets, in or after: "
                    + statement.substring(0, Math.min(100, statement.length())));
        }
        return statements;
    }

    private static String withoutComment(String line) {
        int comment = line.indexOf('#');
        return comment < 0 ? line : line.substring(0, comment).stripTrailing();
    }

    private static long count(String line, String characters) {
        return line.chars().filter(c -> characters.indexOf(c) >= 0).count();
    }

    private String translateStatement(String statement) {
        String renamed = DOTTED_NAME.matcher(statement).replaceAll(name -> translateName(name.group()));
        return INNER_SLICE.matcher(renamed).replaceAll(KernelSyntax::sliceCall);
    }

    private String translateName(String name) {
        for (Map.Entry<String, String> module : MODULES.entrySet()) {
            if (name.startsWith(module.getKey())) {
                return module.getValue() + name.substring(module.getKey().length());
            }
        }
        return replacements.getOrDefault(name, name);
    }

    private static String sliceCall(MatchResult slice) {
        String start = slice.group(2).isBlank() ? "0" : slice.group(2).strip();
        String end = slice.group(3).isBlank() ? "" : ", " + slice.group(3).strip();
        return ".slice(" + count(slice.group(1), ":") + ", " + start + end + ")";
    }
}
