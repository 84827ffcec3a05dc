package org.steelworks.ops.workflow.quickstart;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Demonstration prompts taken from the user's cleaned text.
 *
 * @param prompts {@value #PROMPTS} sentence openings; they repeat if the text has fewer
 * @param question the first user question in a conversation; empty if there is none
 */
record DemoPrompts(List<String> prompts, String question) {
    private static final int PROMPTS = 3;
    /** Matches a Chinese clause, up to eight characters. */
    private static final Pattern CHINESE = Pattern.compile("\\p{IsHan}{4,8}");

    private static final Pattern WORDS = Pattern.compile("\\p{L}[\\p{L}'’]*(?: \\p{L}[\\p{L}'’]*){2}");
    private static final Pattern LETTERS = Pattern.compile("\\p{L}+");
    /** Matches a single-line user message that is short enough to type. */
    private static final Pattern QUESTION = Pattern.compile("<\\|im_start\\|>user\n([^\n<]{2,80})<\\|im_end\\|>");

    private static final Pattern ANSWER = Pattern.compile("<\\|im_start\\|>assistant\n([^<]+)");

    /** Matches the start of a line that looks like a sentence, up to the end of the sentence or about 50 characters. */
    private static final Pattern SENTENCE =
            Pattern.compile("(?:\\p{Lu}[\\p{Ll} ]|\\p{Lo})(?:.{5,50}?(?:[。！？]|\\p{L}[.!?](?: |$))|.{50})");

    private static final Pattern MARKUP = Pattern.compile("[`$=_{}<>|\\\\]");

    /** The limit on both the documents read per file and the candidate prompts. */
    private static final int MAX_CANDIDATES = 10_000;

    /**
     * Selects the prompts. Prefers sentences to code and markup, prose to assistant turns, and held-out text to
     * training text.
     *
     * @param heldOut the held-out files
     * @param cleaned all cleaned files
     */
    static DemoPrompts of(List<Path> heldOut, List<Path> cleaned) throws IOException {
        Candidates heldOutCandidates = Candidates.in(heldOut);
        Candidates all = Candidates.in(cleaned);
        Set<String> sentences =
                heldOutCandidates.sentences.size() >= PROMPTS ? heldOutCandidates.sentences : all.sentences;
        List<String> best = Stream.of(sentences, all.others, all.answers)
                .filter(candidates -> !candidates.isEmpty())
                .findFirst()
                .map(List::copyOf)
                .orElse(List.of("..."));
        return new DemoPrompts(
                IntStream.range(0, PROMPTS)
                        .mapToObj(i -> best.get(i * best.size() / PROMPTS))
                        .toList(),
                all.question);
    }

    /** Collects the distinct openings in some files. */
    private static final class Candidates {
        private final Set<String> sentences = new LinkedHashSet<>();
        private final Set<String> answers = new LinkedHashSet<>();
        private final Set<String> others = new LinkedHashSet<>();
        private String question = "";

        static Candidates in(List<Path> files) throws IOException {
            Candidates candidates = new Candidates();
            for (Path file : files) {
                try (BufferedReader lines = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
                    int remaining = MAX_CANDIDATES;
                    for (String line = lines.readLine(); line != null && remaining > 0; line = lines.readLine()) {
                        remaining--;
                        candidates.read(JSON.readTree(line).path("text").asText());
                    }
                }
            }
            return candidates;
        }

        private void read(String text) {
            Matcher answerMatch = ANSWER.matcher(text);
            if (answerMatch.find()) {
                Matcher questionMatch = QUESTION.matcher(text);
                question = question.isEmpty() && questionMatch.find()
                        ? questionMatch.group(1).strip()
                        : question;
                add(answers, of(answerMatch.group(1)));
                return;
            }
            add(others, of(text));
            if (sentences.size() == MAX_CANDIDATES) {
                return;
            }
            for (String line : text.lines().map(String::strip).toList()) {
                Matcher sentence = SENTENCE.matcher(line);
                if (sentence.lookingAt() && !MARKUP.matcher(sentence.group()).find()) {
                    add(sentences, of(sentence.group()));
                }
            }
        }

        private static void add(Set<String> openings, String words) {
            if (!words.isEmpty() && openings.size() < MAX_CANDIDATES) {
                openings.add(words);
            }
        }
    }

    /**
     * Returns the first Chinese clause or three words, whichever comes first. Falls back to the first run of letters.
     */
    static String of(String text) {
        Matcher chinese = CHINESE.matcher(text);
        Matcher words = WORDS.matcher(text);
        boolean hasChinese = chinese.find();
        boolean hasWords = words.find();
        if (hasChinese && (!hasWords || chinese.start() <= words.start())) {
            return chinese.group();
        }
        if (hasWords) {
            return words.group();
        }
        Matcher letters = LETTERS.matcher(text);
        return letters.find() ? letters.group() : "";
    }
}
