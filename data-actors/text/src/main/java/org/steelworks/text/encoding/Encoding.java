package org.steelworks.text.encoding;

import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Arrays;
import java.util.stream.Collectors;

/** Encodings that texts are read in. */
public enum Encoding {
    UTF_8("UTF-8", "UTF-8"),
    UTF_16LE("UTF-16LE", "UTF-16LE"),
    UTF_16BE("UTF-16BE", "UTF-16BE"),
    /** Simplified Chinese; has all of GBK and GB2312. */
    GB18030("GB18030", "GB18030"),
    /** Traditional Chinese, with Hong Kong's additions. */
    BIG5("Big5", "Big5-HKSCS"),
    SHIFT_JIS("Shift_JIS", "windows-31j"),
    EUC_JP("EUC-JP", "EUC-JP"),
    EUC_KR("EUC-KR", "x-windows-949"),
    /** Western European; has all of ISO 8859-1 that is text. */
    WINDOWS_1252("windows-1252", "windows-1252"),
    WINDOWS_1251("windows-1251", "windows-1251"),
    KOI8_R("KOI8-R", "KOI8-R");

    private final String key;
    private final Charset charset;

    Encoding(String key, String charset) {
        this.key = key;
        this.charset = Charset.forName(charset);
    }

    /** The name on command lines and in reports. */
    public String key() {
        return key;
    }

    Charset charset() {
        return charset;
    }

    /** The names of all encodings, with commas between them. */
    public static String keys() {
        return Arrays.stream(values()).map(Encoding::key).collect(Collectors.joining(", "));
    }

    /**
     * The encoding of that name, in any spelling that is known for it: {@code gbk}, {@code latin1}.
     *
     * @throws IllegalArgumentException naming the known ones
     */
    public static Encoding of(String name) {
        for (Encoding encoding : values()) {
            if (encoding.key.equalsIgnoreCase(name)) {
                return encoding;
            }
        }
        try {
            Charset asked = Charset.forName(name.strip());
            for (Encoding encoding : values()) {
                if (encoding.charset.equals(asked)) {
                    return encoding;
                }
            }
            // The larger set of the same family.
            if (GB18030.charset.contains(asked) && asked.name().startsWith("GB")) {
                return GB18030;
            }
            if (asked.name().startsWith("Big5") || asked.name().equals("x-windows-950")) {
                return BIG5;
            }
            if (asked.name().equals("Shift_JIS")) {
                return SHIFT_JIS;
            }
            if (asked.name().equals("EUC-KR")) {
                return EUC_KR;
            }
            if (asked.equals(StandardCharsets.ISO_8859_1) || asked.equals(StandardCharsets.US_ASCII)) {
                return WINDOWS_1252;
            }
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException("encoding \"" + name + "\" is not known; known are " + keys(), e);
        }
        throw new IllegalArgumentException("encoding \"" + name + "\" is not read; known are " + keys());
    }
}
