package org.steelworks.ops.node.status;

import java.text.MessageFormat;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import org.steelworks.core.io.Resources;

/** The texts of an {@link Attention} in one language: a description and advice. */
public final class AttentionWords {
    /** The language of the API and the command line. */
    public static final AttentionWords ENGLISH = new AttentionWords("en");

    private static final String TO_DO = ".do";

    private final Properties words;

    /** @param tag the tag of a supported language, such as {@code zh} */
    public AttentionWords(String tag) {
        this.words = Resources.properties(AttentionWords.class, "attention_" + tag + ".properties");
    }

    /** Describes the problem. */
    public String sentence(Attention attention) {
        return say(attention.kind().key(), attention);
    }

    /** Describes how to fix the problem. */
    public String toDo(Attention attention) {
        return say(attention.kind().key() + TO_DO, attention);
    }

    private String say(String key, Attention attention) {
        return new MessageFormat(words.getProperty(key), Locale.ROOT)
                .format(attention.words().toArray());
    }

    Set<String> keys() {
        return words.stringPropertyNames();
    }
}
