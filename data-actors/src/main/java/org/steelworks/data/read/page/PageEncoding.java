package org.steelworks.data.read.page;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.nodes.Element;
import org.steelworks.text.encoding.Encoding;
import org.steelworks.text.encoding.EncodingRule;

/**
 * Determines a web page's encoding with a browser's precedence: byte order mark, HTTP header, {@code <meta>}, then XML
 * declaration. Unlike a browser, it ignores a declared encoding that does not match the content.
 */
public final class PageEncoding {
    /**
     * The number of bytes searched for a charset declaration. It is large because browsers also accept late
     * declarations.
     */
    private static final int HEAD_BYTES = 1 << 16;

    private static final int MIN_NON_ASCII_BYTES_PER_ERROR = 20;
    /** The minimum number of non-ASCII bytes needed for detection to override a declared encoding. */
    private static final int MIN_BYTES_TO_OVERRIDE = 20;

    private static final Pattern CHARSET = Pattern.compile("(?i)charset\\s*=\\s*[\"']?\\s*([\\w:.-]+)");
    private static final Pattern XML = Pattern.compile("\\s*<\\?xml[^>]{0,100}encoding\\s*=\\s*[\"']([\\w:.-]+)");

    /** Labels of the WHATWG Encoding Standard that Java lacks or reads differently. */
    private static final Map<String, Encoding> LABELS = Map.ofEntries(
            Map.entry("utf-16", Encoding.UTF_8),
            Map.entry("utf-16le", Encoding.UTF_8),
            Map.entry("utf-16be", Encoding.UTF_8),
            Map.entry("unicode", Encoding.UTF_8),
            Map.entry("user-defined", Encoding.WINDOWS_1252),
            Map.entry("chinese", Encoding.GB18030),
            Map.entry("gb_2312", Encoding.GB18030),
            Map.entry("gb_2312-80", Encoding.GB18030),
            Map.entry("csgb2312", Encoding.GB18030),
            Map.entry("cn-big5", Encoding.BIG5),
            Map.entry("x-big5", Encoding.BIG5),
            Map.entry("korean", Encoding.EUC_KR),
            Map.entry("koi", Encoding.KOI8_R),
            Map.entry("koi8-ru", Encoding.KOI8_U),
            Map.entry("iso-8859-8-i", Encoding.ISO_8859_8),
            Map.entry("logical", Encoding.ISO_8859_8),
            Map.entry("visual", Encoding.ISO_8859_8),
            Map.entry("dos-874", Encoding.WINDOWS_874),
            Map.entry("mac", Encoding.MACINTOSH),
            Map.entry("mac-roman", Encoding.MACINTOSH),
            Map.entry("mac-cyrillic", Encoding.MAC_CYRILLIC),
            Map.entry("mac-ukrainian", Encoding.MAC_CYRILLIC));

    private PageEncoding() {}

    /**
     * Determines the encoding. It is detected from the content if no declaration fits.
     *
     * @param contentType the HTTP Content-Type header, or an empty string
     */
    public static EncodingRule.Decision decide(byte[] page, String contentType) {
        String latin = new String(page, StandardCharsets.ISO_8859_1);
        int nonAscii = (int) latin.chars().filter(c -> c > 0x7F).count();
        boolean hasBom = latin.startsWith("\u00EF\u00BB\u00BF")
                || latin.startsWith("\u00FF\u00FE")
                || latin.startsWith("\u00FE\u00FF");
        if (hasBom || latin.startsWith("<\0") || latin.startsWith("\0<")) {
            return hasBom
                    ? EncodingRule.decide(sample(page, 0))
                    : EncodingRule.Decision.certain(page[0] == 0 ? Encoding.UTF_16BE : Encoding.UTF_16LE);
        }
        // ISO-2022-JP consists of ASCII bytes and escapes.
        if (nonAscii == 0 ? latin.indexOf('\u001B') < 0 : decodesWithFewErrors(page, Encoding.UTF_8, nonAscii)) {
            return EncodingRule.Decision.certain(Encoding.UTF_8);
        }
        int firstNonAscii = 0;
        while (firstNonAscii < page.length && page[firstNonAscii] >= 0) {
            firstNonAscii++;
        }
        EncodingRule.Decision detected = EncodingRule.decide(sample(page, latin.lastIndexOf('>', firstNonAscii) + 1));
        for (String label : labels(latin.substring(0, Math.min(latin.length(), HEAD_BYTES)), contentType)) {
            Optional<Encoding> declared =
                    forLabel(label).filter(encoding -> decodesWithFewErrors(page, encoding, nonAscii));
            if (declared.isPresent()) {
                // Site templates often declare Latin-1 regardless of the actual encoding.
                boolean isWrongLatin1Declaration = declared.get() == Encoding.WINDOWS_1252
                        && detected.encoding() != null
                        && detected.encoding() != Encoding.UTF_8
                        && isNonLatinScript(page, nonAscii);
                return isWrongLatin1Declaration ? detected : EncodingRule.Decision.certain(declared.get());
            }
        }
        return detected;
    }

    /** Like {@link #decide}, but falls back to UTF-8 if the encoding is uncertain. */
    public static Encoding detectOrUtf8(byte[] page, String contentType) {
        Encoding decided = decide(page, contentType).encoding();
        return decided == null ? Encoding.UTF_8 : decided;
    }

    /** Decodes a page, removing any byte order mark and replacing invalid bytes with U+FFFD. */
    public static String decode(byte[] page, Encoding encoding) {
        String text = new String(page, encoding.charset());
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    private static byte[] sample(byte[] page, int from) {
        return Arrays.copyOfRange(page, from, Math.min(page.length, from + HEAD_BYTES));
    }

    private static List<String> labels(String head, String contentType) {
        List<String> labels = new ArrayList<>();
        addCharset(contentType, labels);
        for (Element meta : PageParser.parse(head).getElementsByTag("meta")) {
            if (meta.hasAttr("charset")) {
                addCharset("charset=" + meta.attr("charset"), labels);
            } else if (meta.attr("http-equiv").strip().equalsIgnoreCase("content-type")) {
                addCharset(meta.attr("content"), labels);
            }
        }
        Matcher xml = XML.matcher(head);
        if (xml.lookingAt()) {
            labels.add(xml.group(1));
        }
        return labels.stream().distinct().limit(4).toList();
    }

    private static void addCharset(String contentType, List<String> labels) {
        Matcher matcher = CHARSET.matcher(contentType);
        if (matcher.find()) {
            labels.add(matcher.group(1));
        }
    }

    private static Optional<Encoding> forLabel(String label) {
        String name = label.toLowerCase(Locale.ROOT).replaceFirst("^x-", "").replaceFirst("^iso_?8859-?", "iso-8859-");
        try {
            return Optional.of(LABELS.containsKey(name) ? LABELS.get(name) : Encoding.of(name));
        } catch (IllegalArgumentException unknown) {
            return Optional.empty();
        }
    }

    private static boolean decodesWithFewErrors(byte[] page, Encoding encoding, int nonAscii) {
        CharBuffer text = encoding.charset().decode(ByteBuffer.wrap(page));
        long decodeErrors = text.chars().filter(c -> c == '\uFFFD').count();
        if (decodeErrors > 0 && encoding == Encoding.UTF_8) {
            // The page may contain the replacement character itself.
            decodeErrors -= Pattern.compile("\u00EF\u00BF\u00BD")
                    .matcher(new String(page, StandardCharsets.ISO_8859_1))
                    .results()
                    .count();
        }
        return decodeErrors * MIN_NON_ASCII_BYTES_PER_ERROR <= nonAscii;
    }

    /** Accented Latin letters occur between ASCII letters, whereas other scripts produce runs of non-ASCII bytes. */
    private static boolean isNonLatinScript(byte[] page, int nonAscii) {
        int inRuns = 0;
        for (int i = 1; i < page.length; i++) {
            inRuns += page[i] < 0 && page[i - 1] < 0 ? 1 : 0;
        }
        return nonAscii >= MIN_BYTES_TO_OVERRIDE && inRuns * 2 > nonAscii;
    }
}
