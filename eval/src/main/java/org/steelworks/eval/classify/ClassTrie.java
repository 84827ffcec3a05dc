package org.steelworks.eval.classify;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TokenFilter;

/** The token sequences of a set of classes, as a prefix tree. Thread-safe. */
public final class ClassTrie {
    private static final class Node {
        final Map<Integer, Node> children = new HashMap<>();

        /** The only class that starts with this node's tokens, or null if there are several. */
        String onlyClass;
    }

    private final Node root = new Node();
    private int depth;

    /** @param encoder returns the tokens of a class, including the end token */
    ClassTrie(List<String> classes, Function<String, int[]> encoder) {
        // A tokenizer that normalizes text can give two classes the same tokens. The first one is kept.
        Map<int[], String> byTokens = new TreeMap<>(Arrays::compare);
        classes.forEach(name -> byTokens.putIfAbsent(encoder.apply(name), name.strip()));
        byTokens.forEach(this::add);
    }

    private void add(int[] ids, String name) {
        depth = Math.max(depth, ids.length);
        Node node = root;
        for (int id : ids) {
            boolean isShared = node.children.containsKey(id);
            node = node.children.computeIfAbsent(id, key -> new Node());
            node.onlyClass = isShared ? null : name;
        }
    }

    /** Creates a filter that lets one sequence write a whole class and its end token. */
    public TokenFilter newFilter() {
        return new Filter(node -> node.children.isEmpty());
    }

    /** Returns settings that stop as soon as only one class is left. {@link #classOf} names it. */
    public TextGenerator.Settings untilDecided(Sampling sampling) {
        return new TextGenerator.Settings(
                depth, sampling, Set.of(), Optional.of(() -> new Filter(node -> node.onlyClass != null)));
    }

    /** Returns the class that the generated tokens select, or an empty string if the context ended before that. */
    public String classOf(int[] ids) {
        Node node = root;
        for (int id : ids) {
            node = node.children.get(id);
        }
        return Objects.requireNonNullElse(node.onlyClass, "");
    }

    private final class Filter implements TokenFilter {
        private final Predicate<Node> isComplete;
        private Node node = root;

        Filter(Predicate<Node> isComplete) {
            this.isComplete = isComplete;
        }

        @Override
        public BitSet allowed() {
            BitSet allowed = new BitSet();
            node.children.keySet().forEach(allowed::set);
            return allowed;
        }

        @Override
        public boolean accept(int id) {
            node = node.children.get(id);
            return isComplete.test(node);
        }
    }
}
