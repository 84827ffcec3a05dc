package org.steelworks.ops.cli.quickstart;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a model of a cleaned text is asked to go on with, and to answer.
 *
 * @param words how a document begins
 * @param question the first that a user asks in a conversation; empty where there is none
 */
record Opening(String words, String question) {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** As far as a clause goes, or else as eight characters do. */
    private static final Pattern CHINESE = Pattern.compile("\\p{IsHan}{4,8}");

    private static final Pattern WORDS = Pattern.compile("\\p{L}[\\p{L}'’]*(?: \\p{L}[\\p{L}'’]*){2}");
    private static final Pattern LETTERS = Pattern.compile("\\p{L}+");
    /** What is asked in a line of its own, short enough to be typed. */
    private static final Pattern QUESTION = Pattern.compile("<\\|im_start\\|>user\n([^\n<]{2,80})<\\|im_end\\|>");

    private static final Pattern ANSWER = Pattern.compile("<\\|im_start\\|>assistant\n([^<]+)");

    /** Documents looked at for something better than the first. */
    private static final int LOOKED_AT = 10_000;

    /** Of the first document in the files that has letters; that of an answer only where all are conversations. */
    static Opening of(List<Path> cleaned) throws IOException {
        String words = "";
        String answer = "";
        String question = "";
        for (Path file : cleaned) {
            try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
                int left = LOOKED_AT;
                for (String line = lines.readLine(); line != null && left > 0; line = lines.readLine()) {
                    left--;
                    JsonNode record = JSON.readTree(line);
                    String text = record.path("text").asText();
                    Matcher answered = ANSWER.matcher(text);
                    if (!answered.find()) {
                        words = words.isEmpty() ? of(text) : words;
                    } else if (question.isEmpty()) {
                        Matcher asked = QUESTION.matcher(text);
                        question = asked.find() ? asked.group(1).strip() : "";
                        answer = answer.isEmpty() ? of(answered.group(1)) : answer;
                    }
                    if (!words.isEmpty() && !question.isEmpty()) {
                        return new Opening(words, question);
                    }
                }
            }
        }
        return new Opening(words.isEmpty() ? answer : words, question);
    }

    /** A clause of Chinese or three words, whichever comes first; else the first letters. */
    static String of(String text) {
        Matcher chinese = CHINESE.matcher(text);
        Matcher words = WORDS.matcher(text);
        boolean inChinese = chinese.find();
        boolean inWords = words.find();
        if (inChinese && (!inWords || chinese.start() <= words.start())) {
            return chinese.group();
        }
        if (inWords) {
            return words.group();
        }
        Matcher letters = LETTERS.matcher(text);
        return letters.find() ? letters.group() : "";
    }
}
