package org.steelworks.data.read.input;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.encoding.Encoding;

/** Collects the files whose detected encoding is not UTF-8, and summarizes each encoding once. Not thread-safe. */
public final class DetectedEncodings {
    private final Map<Encoding, List<String>> files = new EnumMap<>(Encoding.class);

    /** Records a file whose encoding was detected rather than configured. */
    public void add(String file, Encoding encoding) {
        if (encoding != Encoding.UTF_8) {
            files.computeIfAbsent(encoding, key -> new ArrayList<>()).add(file);
        }
    }

    /** Returns one message per encoding. */
    public List<String> summarize() {
        return files.entrySet().stream()
                .map(entry -> summarize(entry.getValue(), entry.getKey().key()))
                .toList();
    }

    private static String summarize(List<String> names, String encoding) {
        String first = DisplayName.of(names.get(0));
        return names.size() == 1
                ? first + " was read as " + encoding
                : String.format("%,d files were read as %s, such as %s", names.size(), encoding, first);
    }
}
