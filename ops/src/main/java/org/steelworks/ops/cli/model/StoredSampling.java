package org.steelworks.ops.cli.model;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.gpu.generate.LogitAdjustments;
import org.steelworks.gpu.generate.Sampling;

/**
 * The format of {@code sampling} in {@code sample.json}. Its names are stored, so they do not follow those of the Java
 * types. A setting that a stored text lacks has its value in {@link Sampling#GREEDY}, so a new one refuses no resume.
 */
final class StoredSampling {
    private static final String FORMAT = "Sampling[temperature=%s, topK=%s, topP=%s, minP=%s, repetitionPenalty=%s,"
            + " seed=%s, adjustments=LogitAdjustments[frequencyPenalty=%s, presencePenalty=%s, bias=%s]]";
    private static final Pattern SETTING = Pattern.compile("(\\w+)=(\\{[^}]*}|[^,\\[\\]]+)[,\\]]");

    private StoredSampling() {}

    static String write(Sampling sampling) {
        LogitAdjustments adjustments = sampling.adjustments();
        return FORMAT.formatted(
                sampling.temperature(),
                sampling.topK(),
                sampling.topP(),
                sampling.minP(),
                sampling.repetitionPenalty(),
                sampling.seed(),
                adjustments.frequencyPenalty(),
                adjustments.presencePenalty(),
                new TreeMap<>(adjustments.bias()));
    }

    /** Returns the settings by names such as {@code top_k}. A text in another format has none. */
    static Map<String, String> read(String text) {
        Map<String, String> settings = new LinkedHashMap<>();
        if (text.startsWith("Sampling[")) {
            for (Matcher setting = SETTING.matcher(write(Sampling.GREEDY) + text); setting.find(); ) {
                settings.put(setting.group(1).replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT), setting.group(2));
            }
        }
        return settings;
    }
}
