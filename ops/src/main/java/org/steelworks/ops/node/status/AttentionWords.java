package org.steelworks.ops.node.status;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.text.MessageFormat;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;

/** What an {@link Attention} says in one language: a sentence, and what to do. */
public final class AttentionWords {
    /** The language of the API and the command line. */
    public static final AttentionWords ENGLISH = new AttentionWords("en");

    private static final String TO_DO = ".do";

    private final Properties words = new Properties();

    /** @param tag of a language that there are words for, such as {@code zh} */
    public AttentionWords(String tag) {
        String resource = "attention_" + tag + ".properties";
        try (InputStream in = AttentionWords.class.getResourceAsStream(resource);
                Reader reader = new InputStreamReader(in, StandardCharsets.UTF_8)) {
            words.load(reader);
        } catch (IOException e) {
            throw new UncheckedIOException("the resource " + resource + " cannot be read", e);
        }
    }

    /** What is wrong. */
    public String sentence(Attention attention) {
        return say(attention.kind().key(), attention);
    }

    /** What a person does about it. */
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
