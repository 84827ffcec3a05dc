package org.steelworks.data.read.page;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jsoup.nodes.Element;

/**
 * Converts formulas in HTML to TeX between dollar signs. KaTeX, MathJax and MediaWiki embed up to three representations
 * of a formula (source, MathML and rendered output), of which only one is emitted.
 */
public final class Formulas {
    private static final Set<String> WRAPPER_CLASSES = Set.of("katex", "katex-display", "mwe-math-element");
    private static final Set<String> FORMULA_IMAGE_CLASSES =
            Set.of("math", "tex", "latex", "mwe-math-fallback-image-inline");
    private static final String WIKI_STYLE = "{\\displaystyle";
    private static final int MAX_DEPTH = 100;

    private Formulas() {}

    /** Formats a superscript or subscript as plain text, such as {@code ^3} or {@code ^(n+1)}. */
    public static String formatSuperOrSubscript(char mark, String text) {
        String plain = text.strip();
        if (plain.codePoints().noneMatch(Character::isLetterOrDigit) && !plain.matches("[+−-]+")) {
            return text;
        }
        String formatted = mark + (plain.matches("[+−-]?[\\p{L}\\p{N}.]*[+−-]?") ? plain : "(" + plain + ")");
        return text.endsWith(" ") ? formatted + " " : formatted;
    }

    /**
     * Returns whether a superscript is an ordinal suffix (as in 2nd) or a trademark sign.
     *
     * @param before the character that precedes the superscript
     */
    public static boolean isOrdinalOrTrademark(char before, String text) {
        String plain = text.strip();
        return plain.equals("TM") || (Character.isDigit(before) && plain.matches("st|nd|rd|th|er|re|e|ème|º|ª"));
    }

    /** Whether the element holds the source of a MathJax 2 formula. */
    static boolean isMathJaxScript(Element element) {
        return element.nameIs("script") && element.attr("type").startsWith("math/");
    }

    /** Returns whether the element is a MathJax preview or rendering that duplicates a following sibling. */
    static boolean isDuplicateRendering(Element element) {
        Element next = element;
        for (int i = 0; i < 3 && next != null && isMathJax(next); i++) {
            next = next.nextElementSibling();
            if (next != null && (isMathJaxScript(next) || (element.hasClass("MathJax_Preview") && isMathJax(next)))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the element's formula as text, or empty if it is not a formula. */
    static Optional<String> of(Element element) {
        if (isMathJaxScript(element)) {
            String source = element.data();
            return Optional.of(
                    element.attr("type").startsWith("math/mml")
                            ? fromMathMl(PageParser.parse("<body>" + source).body(), false)
                            : tex(source, element.attr("type").contains("display")));
        }
        if (name(element).equals("math")) {
            return Optional.of(fromMathMl(element, false));
        }
        if (element.nameIs("img")) {
            boolean formula = element.classNames().stream().anyMatch(FORMULA_IMAGE_CLASSES::contains)
                    || element.parent().hasClass("math");
            return formula ? Optional.of(tex(element.attr("alt"), false)) : Optional.empty();
        }
        if (!isMathJax(element) && element.classNames().stream().noneMatch(WRAPPER_CLASSES::contains)) {
            return Optional.empty();
        }
        boolean display =
                element.hasClass("katex-display") || element.attr("display").equals("true");
        Element math = element.selectFirst("math");
        if (math != null) {
            return Optional.of(fromMathMl(math, display));
        }
        Element image = element.selectFirst("img[alt]");
        String label = image == null ? element.attr("aria-label") : image.attr("alt");
        return Optional.of(label.isEmpty() ? element.text().replace("\u200B", "") : tex(label, display));
    }

    private static boolean isMathJax(Element element) {
        return element.nameIs("mjx-container")
                || element.className().startsWith("MathJax")
                || element.hasClass("mjx-chtml");
    }

    private static String fromMathMl(Element math, boolean display) {
        String source = math.stream()
                .filter(part ->
                        name(part).equals("annotation") && part.attr("encoding").matches("(?i).*tex"))
                .map(Element::wholeText)
                .findFirst()
                .orElse("");
        if (source.isBlank()) {
            // Use alttext only if it looks like TeX or there is no MathML. Some tools put a placeholder or a spoken
            // description there.
            String alternative = math.attr("alttext");
            source = alternative.matches("(?s).*[\\\\^_=+].*") || math.childNodeSize() == 0
                    ? alternative
                    : toTex(math, 0);
        }
        return tex(source, display || math.attr("display").equals("block"));
    }

    private static String tex(String source, boolean display) {
        String tex = source.strip().replaceAll("\\s+", " ");
        if (tex.startsWith(WIKI_STYLE) && tex.endsWith("}")) {
            tex = tex.substring(WIKI_STYLE.length(), tex.length() - 1).strip();
        }
        String dollars = display ? "$$" : "$";
        return tex.isEmpty() || tex.startsWith("$") ? tex : dollars + tex + dollars;
    }

    /** Converts Presentation MathML to TeX. */
    private static String toTex(Element element, int depth) {
        String name = name(element);
        if (name.startsWith("annotation") || name.equals("mphantom")) {
            return "";
        }
        if (element.firstElementChild() == null || depth == MAX_DEPTH) {
            // U+2061 to U+2064 are invisible operators.
            return element.text().replaceAll("[\u2061-\u2064]", "");
        }
        List<String> parts =
                element.children().stream().map(part -> toTex(part, depth + 1)).toList();
        String first = parts.get(0);
        String second = parts.size() > 1 ? parts.get(1) : "";
        return switch (name) {
            case "msup", "mover" -> first + "^" + group(second);
            case "msub", "munder" -> first + "_" + group(second);
            case "msubsup", "munderover" -> first + "_" + group(second) + "^" + group(parts.get(parts.size() - 1));
            case "mfrac" -> "\\frac{" + first + "}{" + second + "}";
            case "msqrt" -> "\\sqrt{" + String.join("", parts) + "}";
            case "mroot" -> "\\sqrt[" + second + "]{" + first + "}";
            case "mfenced" -> "(" + String.join(",", parts) + ")";
            case "mtable" -> parts.stream().collect(Collectors.joining(" \\\\ ", "\\begin{matrix}", "\\end{matrix}"));
            case "mtr" -> String.join(" & ", parts);
            default -> String.join("", parts);
        };
    }

    private static String group(String text) {
        return text.length() == 1 ? text : "{" + text + "}";
    }

    /** The name without a namespace prefix. */
    private static String name(Element element) {
        return element.normalName().substring(element.normalName().indexOf(':') + 1);
    }
}
