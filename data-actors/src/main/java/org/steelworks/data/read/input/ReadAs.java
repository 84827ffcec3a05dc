package org.steelworks.data.read.input;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.encoding.Encoding;

/** Collects the files whose detected encoding is not UTF-8, and summarizes each encoding once. Not thread-safe. */
public final class ReadAs {
    private final Map<Encoding, List<String>> files = new EnumMap<>(Encoding.class);

    /** Records a file whose encoding was detected rather than configured. */
    public void add(String file, Encoding encoding) {
        if (encoding != Encoding.UTF_8) {
            files.computeIfAbsent(encoding, none -> new ArrayList<>()).add(file);
        }
    }

    /** Returns one message per encoding. */
    public List<String> told() {
        return files.entrySet().stream()
                .map(one -> told(one.getValue(), one.getKey().key()))
                .toList();
    }

    private static String told(List<String> of, String encoding) {
        String first = ShownName.of(of.get(0));
        return of.size() == 1
                ? first + " was read as " + encoding
                : String.format("%,d files were read as %s, such as %s", of.size(), encoding, first);
    }
}
