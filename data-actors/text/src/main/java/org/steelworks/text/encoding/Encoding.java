package org.steelworks.text.encoding;

import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Arrays;
import java.util.stream.Collectors;

/** The supported text encodings. */
public enum Encoding {
    UTF_8("UTF-8", "UTF-8"),
    UTF_16LE("UTF-16LE", "UTF-16LE"),
    UTF_16BE("UTF-16BE", "UTF-16BE"),
    /** Simplified Chinese, a superset of GBK and GB2312. */
    GB18030("GB18030", "GB18030"),
    /** Traditional Chinese, with Hong Kong's additions. */
    BIG5("Big5", "Big5-HKSCS"),
    SHIFT_JIS("Shift_JIS", "windows-31j"),
    EUC_JP("EUC-JP", "EUC-JP"),
    EUC_KR("EUC-KR", "x-windows-949"),
    /** Western European, a superset of the printable characters of ISO 8859-1. */
    WINDOWS_1252("windows-1252", "windows-1252"),
    WINDOWS_1251("windows-1251", "windows-1251"),
    KOI8_R("KOI8-R", "KOI8-R"),
    // The following are never auto-detected. They must be declared by a web page or specified by the user.
    WINDOWS_1250("windows-1250", "windows-1250"),
    WINDOWS_1253("windows-1253", "windows-1253"),
    WINDOWS_1254("windows-1254", "windows-1254"),
    WINDOWS_1255("windows-1255", "windows-1255"),
    WINDOWS_1256("windows-1256", "windows-1256"),
    WINDOWS_1257("windows-1257", "windows-1257"),
    WINDOWS_1258("windows-1258", "windows-1258"),
    WINDOWS_874("windows-874", "x-windows-874"),
    ISO_8859_2("ISO-8859-2", "ISO-8859-2"),
    ISO_8859_3("ISO-8859-3", "ISO-8859-3"),
    ISO_8859_4("ISO-8859-4", "ISO-8859-4"),
    ISO_8859_5("ISO-8859-5", "ISO-8859-5"),
    ISO_8859_6("ISO-8859-6", "ISO-8859-6"),
    ISO_8859_7("ISO-8859-7", "ISO-8859-7"),
    ISO_8859_8("ISO-8859-8", "ISO-8859-8"),
    ISO_8859_13("ISO-8859-13", "ISO-8859-13"),
    ISO_8859_15("ISO-8859-15", "ISO-8859-15"),
    ISO_8859_16("ISO-8859-16", "ISO-8859-16"),
    KOI8_U("KOI8-U", "KOI8-U"),
    IBM866("IBM866", "IBM866"),
    MACINTOSH("macintosh", "x-MacRoman"),
    MAC_CYRILLIC("x-mac-cyrillic", "x-MacCyrillic"),
    ISO_2022_JP("ISO-2022-JP", "ISO-2022-JP");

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

    /** Whether {@link EncodingRule} can recognize it by the content. */
    boolean isDetectable() {
        return compareTo(KOI8_R) <= 0;
    }

    public Charset charset() {
        return charset;
    }

    /** The names of all encodings, with commas between them. */
    public static String keys() {
        return Arrays.stream(values()).map(Encoding::key).collect(Collectors.joining(", "));
    }

    /**
     * Looks up an encoding by name or alias, such as {@code gbk} or {@code latin1}.
     *
     * @throws IllegalArgumentException if it is unsupported. The message lists the supported encodings
     */
    public static Encoding of(String name) {
        for (Encoding encoding : values()) {
            if (encoding.key.equalsIgnoreCase(name)) {
                return encoding;
            }
        }
        try {
            Charset requested = Charset.forName(name.strip());
            for (Encoding encoding : values()) {
                if (encoding.charset.equals(requested)) {
                    return encoding;
                }
            }
            // Otherwise use a superset from the same family.
            if (GB18030.charset.contains(requested) && requested.name().startsWith("GB")) {
                return GB18030;
            }
            if (requested.name().startsWith("Big5") || requested.name().equals("x-windows-950")) {
                return BIG5;
            }
            if (requested.name().equals("Shift_JIS")) {
                return SHIFT_JIS;
            }
            if (requested.name().equals("EUC-KR")) {
                return EUC_KR;
            }
            if (requested.name().equals("ISO-8859-9")) {
                return WINDOWS_1254;
            }
            if (requested.name().equals("TIS-620") || requested.name().equals("x-iso-8859-11")) {
                return WINDOWS_874;
            }
            if (requested.equals(StandardCharsets.ISO_8859_1) || requested.equals(StandardCharsets.US_ASCII)) {
                return WINDOWS_1252;
            }
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new IllegalArgumentException("encoding \"" + name + "\" is not known; known are " + keys(), e);
        }
        throw new IllegalArgumentException("encoding \"" + name + "\" is not read; known are " + keys());
    }
}
