package org.steelworks.data.read.format;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.TextField;

/** The supported formats of raw input files. */
public enum RawFormat {
    /** Detected from each file's content. */
    AUTO("auto"),
    /** Encyclopaedia entries: {@code title, summary, sections:[{title,content}]}. */
    BAIKE("baike"),
    /** Questions: {@code title, answer}. */
    BAIDU_QA("baidu-qa"),
    /** Instructions: {@code instruction, output}. */
    BELLE_INSTRUCTION("belle-instruction"),
    /** Conversations: {@code conversations:[{from,value}]}. */
    BELLE_CONVERSATION("belle-conversation"),
    /** Conversations: {@code category, conversation:[{human,assistant}]}. */
    MOSS("moss"),
    /** Tasks: {@code kind, input, target}. */
    FIREFLY("firefly"),
    /** Tables of questions and answers: {@code INSTRUCTION, RESPONSE, SOURCE, METADATA}. */
    ZHIHU("zhihu"),
    /** One JSON array of articles per file: {@code completion}. */
    WIKI("wiki"),
    /** Web pages ({@code content}) and exam questions ({@code q_main} and related fields), in archives or unpacked. */
    WANJUAN("wanjuan"),
    /** Web pages: {@code text}. */
    SKYPILE("skypile"),
    /** Tables of source files: {@code content, max_stars_count}. */
    STARCODER("starcoder"),
    /** Records whose text is in one configurable field, {@code text} by default. */
    JSONL("jsonl"),
    /** Plain text; documents are separated by blank lines. */
    TXT("txt"),
    /** Plain text; every line is a document. */
    TXT_LINES("txt-lines"),
    /** Records in common layouts: a text or a conversation. */
    RECORDS("records"),
    /** Plain text; the file is one document. */
    DOCUMENT("document"),
    /** A web page. */
    PAGE("page"),
    /** A Word, OpenDocument, RTF, EPUB or PDF document. */
    OFFICE("office"),
    /** A web crawl: WARC, or Common Crawl's WET. */
    WARC("warc"),
    /** Like {@link #BAIKE}, but keeps entries without a title or a summary. Never detected. */
    BAIKE_FULL("baike-full");

    private final String key;

    RawFormat(String key) {
        this.key = key;
    }

    /** The name on command lines and in reports. */
    public String key() {
        return key;
    }

    /** The names of all formats, with commas between them. */
    public static String keys() {
        return Arrays.stream(values()).map(RawFormat::key).collect(Collectors.joining(", "));
    }

    /**
     * Returns the format with the given name.
     *
     * @throws IllegalArgumentException if the name is unknown. The message lists the valid names
     */
    public static RawFormat of(String key) {
        return Arrays.stream(values())
                .filter(f -> f.key.equals(key))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException("format \"" + key + "\" is not known; known are " + keys()));
    }

    /**
     * Returns the record parser of this format, which must not be {@link #AUTO}. Only {@link #JSONL} and
     * {@link #RECORDS} use {@code field}.
     */
    public RawParser parser(ReadingRules rules, TextField field) {
        return switch (this) {
            case BAIKE, BAIKE_FULL -> json(new BaikeReader(this == BAIKE), rules);
            case BAIDU_QA -> json(new BaiduQaReader(), rules);
            case BELLE_INSTRUCTION -> json(new BelleInstructionReader(), rules);
            case BELLE_CONVERSATION -> json(new BelleConversationReader(rules), rules);
            case MOSS -> json(new MossReader(rules), rules);
            case FIREFLY -> json(new FireflyReader(), rules);
            case ZHIHU -> json(new ZhihuReader(), rules);
            case WIKI -> json(new WikiReader(), rules);
            case WANJUAN -> json(new WanjuanReader(), rules);
            case SKYPILE -> json(new JsonlReader(TextField.TEXT), rules);
            case STARCODER -> json(new StarcoderReader(rules), rules);
            case JSONL -> json(new JsonlReader(field), rules);
            case RECORDS -> json(new GenericReader(field), rules);
            case TXT, TXT_LINES, DOCUMENT, PAGE, OFFICE, WARC -> new PlainTextParser();
            case AUTO -> throw formatNotDetected();
        };
    }

    /** Whether records are plain text rather than JSON. */
    public boolean isPlainText() {
        return this == TXT || this == TXT_LINES || this == DOCUMENT || this == PAGE || this == OFFICE || this == WARC;
    }

    /** Whether the file is plain text without markup to remove. */
    public boolean isTextFile() {
        return this == TXT || this == TXT_LINES || this == DOCUMENT;
    }

    /** The table columns that this format reads. If a table lacks a column, its records lack that key. */
    public List<String> columns(TextField field) {
        return switch (this) {
            case BAIKE, BAIKE_FULL -> List.of("title", "summary", "sections");
            case BAIDU_QA -> List.of("title", "answer");
            case BELLE_INSTRUCTION -> List.of("instruction", "output");
            case BELLE_CONVERSATION -> List.of("conversations");
            case MOSS -> List.of("category", "conversation");
            case FIREFLY -> List.of("kind", "input", "target");
            case ZHIHU -> ZhihuReader.COLUMNS;
            case WIKI -> List.of("completion");
            case WANJUAN ->
                List.of(
                        "content",
                        "q_main",
                        "option_a",
                        "option_b",
                        "option_c",
                        "option_d",
                        "option_e",
                        "std_ans",
                        "answer_detail");
            case SKYPILE -> List.of("text");
            case STARCODER -> StarcoderReader.COLUMNS;
            case JSONL, TXT, TXT_LINES, DOCUMENT, PAGE, OFFICE, WARC -> field.columns();
            case RECORDS ->
                Stream.concat(field.columns().stream(), GenericReader.COLUMNS.stream())
                        .distinct()
                        .toList();
            case AUTO -> throw formatNotDetected();
        };
    }

    private static RawParser json(RawReader reader, ReadingRules rules) {
        return new RecordParser(reader, rules);
    }

    private static IllegalStateException formatNotDetected() {
        return new IllegalStateException("the format is decided before a file is read");
    }

    /** Whether the format is for any data set, so that the split rules apply to its folders. */
    public boolean isGeneric() {
        return this == AUTO || this == JSONL || this == RECORDS;
    }
}
