package org.steelworks.gpu.kernel.source;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Groups kernel sources that produce bit-identical results. A run's fingerprint contains the group's name instead of a
 * source digest. Adding a kernel, or rewriting one without changing its results, therefore keeps the fingerprint.
 */
public final class KernelEquivalences {
    private static final String GROUP_PREFIX = "results ";

    /**
     * A named group of equivalent kernel sources.
     *
     * @param requiredKernels the kernels that a run must call to get this name
     * @param lines a {@code kernel digest} line for each source in the group
     */
    private record Group(String name, List<String> requiredKernels, Set<String> lines) {}

    private final List<Group> groups;

    private KernelEquivalences(List<Group> groups) {
        this.groups = groups;
    }

    /** The sources whose results tests have compared on CPUs. The resource documents its own format. */
    public static KernelEquivalences forCpu() {
        return read("/kernel-results.txt");
    }

    /** The sources that run the same operators with the same arguments, and so give equal results on any device. */
    public static KernelEquivalences forGpu() {
        return read("/kernel-graphs.txt");
    }

    private static KernelEquivalences read(String resource) {
        try (InputStream in = KernelEquivalences.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException("resource " + resource + " is missing from the class path");
            }
            return parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + resource + " cannot be read", e);
        }
    }

    static KernelEquivalences parse(String table) {
        List<Group> groups = new ArrayList<>();
        Set<String> current = new HashSet<>();
        for (String line : table.split("\n", -1)) {
            if (line.startsWith(GROUP_PREFIX)) {
                current = current.isEmpty() ? current : new HashSet<>();
                List<String> words = List.of(line.strip().split(" ", -1));
                groups.add(new Group(words.get(1), words.stream().skip(3).toList(), current));
            } else if (!line.isBlank() && !line.startsWith("#")) {
                current.add(line.strip());
            }
        }
        return new KernelEquivalences(groups);
    }

    /**
     * Returns the name of the first group that contains the sources of all given kernels, or else a digest of those
     * sources.
     *
     * @param kernels the kernel names. Their callees are included transitively.
     */
    public String name(KernelSource source, Collection<String> kernels) {
        SortedMap<String, String> used = source.kernels(kernels);
        Set<String> lines = lines(used);
        return groups.stream()
                .filter(group -> kernels.containsAll(group.requiredKernels) && group.lines.containsAll(lines))
                .map(Group::name)
                .findFirst()
                .orElseGet(() -> KernelSource.digest(used));
    }

    /** Builds the table lines for a map from kernel name to source. */
    static Set<String> lines(SortedMap<String, String> kernels) {
        Set<String> lines = new java.util.TreeSet<>();
        kernels.forEach((name, text) -> lines.add(name + " " + KernelSource.digest(new TreeMap<>(Map.of(name, text)))));
        return lines;
    }
}
