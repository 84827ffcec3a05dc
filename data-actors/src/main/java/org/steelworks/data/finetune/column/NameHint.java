package org.steelworks.data.finetune.column;

import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.text.chat.NormalizedKeys;

/** What a column's name suggests. The last word of the name counts, without a number or a suffix such as {@code _id}. */
enum NameHint {
    /** Text that gives the answer away. */
    EXPLANATION(
            "explanation|rationale|justification|reason|reasoning|distractor|prediction|pred|(incorrect|wrong)_answer|解析|解释"),
    LABEL("label|class|标签"),
    ANSWER("answer|output|response|completion|reply|solution|target|tgt|reference|ref|summary|translation|corrected"
            + "|correction|rewrite|rewritten|result|摘要|译文|答案|回答|输出"),
    CLASS("category|categories|intent|sentiment|emotion|polarity|topic|tag|rating|star|decision|verdict|类别|分类|情感|意图"),
    /** A judgement, which is the class of a review but metadata in a corpus. */
    SCORE("score|grade|评分"),
    QUESTION("question|prompt|instruction|input|problem|src|问题|输入"),
    OPTIONS("option|choice|ending|(op|option_|choice_|answer_)?[a-e]|选项"),
    PASSAGE("passage|paragraph|context|story|article"),
    DOCUMENT("text|content|body|document|文本|正文|内容"),
    TITLE("title|headline|标题"),
    /** Metadata that a classifier can also learn from a short text. */
    ORIGIN("author|lang|language|locale|作者|语言"),
    METADATA(
            "meta|metadata|source|dataset|subset|set|split|partition|fold|dump|shard|batch|domain|site|repo|licen[cs]e|version"
                    + "|url|uri|file|filename|path|doc|page|chapter|chunk|user|username|profile|annotator|worker|date|time|timestamp|year"
                    + "|(created|updated)(_at)?|count|length|len|size|confidence|perplexity|start|(n|num|data)_\\w+|来源|日期|时间"),
    NONE("");

    private static final Pattern IDENTIFIER =
            Pattern.compile("(.*_)?([pqsu]?id|uuid|guid|idx|index|hash)|unnamed.*|__index_level.*|#|no\\.?|row|序号|编号");
    private static final Pattern SUFFIX =
            Pattern.compile("(?<=.)_(text|name|desc|description|str|code|key|id|idx|index)s?$");

    private final Pattern names;

    NameHint(String names) {
        this.names = Pattern.compile("(.*_)?(" + names + ")s?");
    }

    static NameHint of(String path) {
        int dot = path.lastIndexOf('.');
        NameHint outer = dot > 0 ? of(path.substring(0, dot)) : NONE;
        String member = stem(path.substring(dot + 1));
        if (outer != NONE && member.matches("text|value")) {
            return outer;
        }
        NameHint own = Stream.of(values())
                .filter(hint -> hint.names.matcher(member).matches())
                .findFirst()
                .orElse(NONE);
        if (own == OPTIONS && member.matches(".+_[a-e]s?|[a-e]s") && !member.matches("(option|choice|answer)_.")) {
            // text_a and text_b are a pair of texts, and "es" is a language.
            return NONE;
        }
        if (outer == OPTIONS || (outer == METADATA && own != LABEL)) {
            return METADATA;
        }
        return own == NONE && words(path).endsWith("_text") ? DOCUMENT : own;
    }

    static boolean isIdentifier(String path) {
        return IDENTIFIER.matcher(words(path.replaceFirst(".*\\.(?=\\D)", ""))).matches() || path.equals("level_0");
    }

    /** Whether a name such as {@code label_text} promises the words for the codes in another column. */
    static boolean spellsOut(String name, String code) {
        return stem(name).equals(stem(code))
                && (words(name).matches(".*_(text|name|desc)s?") || (isIdentifier(code) && !isIdentifier(name)));
    }

    /** Whether a name such as {@code annot_utt} promises another column's text with annotations in it. */
    static boolean annotates(String name, String plain) {
        return words(name).contains("annot")
                && words(name)
                        .replaceFirst("^annot(ated)?_|_annot(ated|ations?)?$", "")
                        .equals(words(plain))
                && !words(name).equals(words(plain));
    }

    /** The name in lower case, without a final number or suffix. */
    static String stem(String name) {
        return SUFFIX.matcher(words(name)).replaceFirst("");
    }

    /** The name in lower case, with {@code _} between its words and without a final number. */
    static String words(String name) {
        return NormalizedKeys.normalize(name.replaceAll("(?<=[a-z])(?=[A-Z])", "_"))
                .replaceFirst("(?<=[^0-9_])_?[0-9]{1,3}$", "");
    }

    boolean namesAnswer() {
        return this == LABEL || this == ANSWER || this == CLASS;
    }

    boolean namesMetadata() {
        return this == ORIGIN || this == METADATA;
    }

    boolean namesPrompt() {
        return this == QUESTION || this == OPTIONS || this == PASSAGE;
    }
}
