package org.steelworks.ops.examples;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Generates the quickstart's bilingual corpus and a benchmark on the same facts. The corpus describes a small synthetic
 * world in encyclopaedia entries, conversations, stories, exercises, sums and programs. It uses the raw input formats
 * and has the noise of real data.
 *
 * <p>The output depends only on the seed. A few hundred training steps should teach a model the facts, which the
 * benchmark then tests. Exercises and benchmark share facts and wording, but never a question's set of options.
 *
 * <p>The benchmark has CMMLU's layout and subject names, but its own questions. A prompt ends in {@code 答案是：}, and the
 * next token is A, B, C or D.
 */
public final class QuickstartCorpus {
    /** Seed of the corpus that the bundled tokenizer was trained on. */
    public static final long DEFAULT_SEED = 3407;

    private static final int VARIANTS_PER_THING = 3;
    private static final int VARIANTS_PER_COUNTRY = 10;
    private static final int LISTS = 1000;
    private static final int ENGLISH_LISTS = 600;
    private static final int GLOSSARIES = 600;
    private static final int ENGLISH_GLOSSARIES = 1000;
    private static final int EXERCISES = 7000;
    private static final int ENGLISH_EXERCISES = 1000;
    private static final int WALKS = 400;
    private static final int ENGLISH_WALKS = 200;
    private static final int JOURNEYS = 200;
    private static final int SUMS = 120;
    private static final int DIALOGUES = 2400;
    private static final int PROGRAMS = 120;
    private static final int LOW_QUALITY_DOCUMENTS = 60;
    private static final int NEAR_DUPLICATE_PERCENT = 5;
    /** The answers that may get a defect. A defect can take more tokens than the answer. */
    private static final int NOISY_ANSWER_PERCENT = 20;

    private final long seed;
    private final World world = World.load();
    private final QuestionGenerator questionGenerator = new QuestionGenerator(world);
    private final Passages passages = new Passages(world);
    private final Dialogues dialogues = new Dialogues(world);

    private QuickstartCorpus(long seed) {
        this.seed = seed;
    }

    /**
     * The generated files.
     *
     * @param raw the folder of raw files, with one subfolder per dataset, each in a single raw format
     * @param exam the benchmark folder, with {@code dev} and {@code test}
     * @param files every file written, in a fixed order
     * @param records the number of lines in the raw files, including malformed ones
     */
    public record Output(Path raw, Path exam, List<Path> files, long records) {}

    /**
     * Writes {@code folder/raw/**} and {@code folder/exam/**}; files of the same names are replaced, other files stay.
     *
     * @throws UncheckedIOException naming the file that cannot be written
     */
    public static Output write(Path folder, long seed) {
        QuickstartCorpus corpus = new QuickstartCorpus(seed);
        CorpusFolder out = new CorpusFolder(folder);
        try {
            corpus.writeBenchmark(out);
            corpus.writeRaw(out);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "quickstart corpus: cannot write below " + folder + ": " + e.getMessage(), e);
        }
        return new Output(folder.resolve("raw"), folder.resolve("exam"), out.files(), out.records());
    }

    /**
     * A question that the training conversations answer.
     *
     * @param fact the text that a correct answer contains
     */
    public record Question(String text, String fact) {}

    /** Returns questions about the categories of distinct things, such as {@code 请问苹果属于哪一类？}. */
    public static List<Question> questions(int count, long seed) {
        return questions(count, seed, Passages::categoryQuestion, World.Name::zh);
    }

    /** Returns the same questions in English, such as {@code What is an apple?}. */
    public static List<Question> englishQuestions(int count, long seed) {
        return questions(count, seed, Passages::englishCategoryQuestion, World.Name::en);
    }

    private static List<Question> questions(
            int count, long seed, Function<World.Thing, String> question, Function<World.Name, String> spelling) {
        CounterRandom random = new CounterRandom(seed, "questions");
        List<Question> all = new ArrayList<>();
        for (World.Category category : World.load().categories()) {
            for (World.Thing thing : category.members()) {
                all.add(new Question(question.apply(thing), spelling.apply(category.name())));
            }
        }
        return List.copyOf(random.sample(all, count));
    }

    private void writeBenchmark(CorpusFolder out) throws IOException {
        for (World.Subject subject : world.subjects()) {
            CounterRandom random = new CounterRandom(seed, "exam-" + subject.key());
            out.writeBenchmark(
                    "exam/dev/" + subject.key() + ".csv",
                    CorpusFolder.CMMLU_HEADER,
                    questionGenerator.benchmarkItems(subject, QuestionGenerator.DEV_PER_SUBJECT, random));
            out.writeBenchmark(
                    "exam/test/" + subject.key() + ".csv",
                    CorpusFolder.CMMLU_HEADER,
                    questionGenerator.benchmarkItems(subject, QuestionGenerator.TEST_PER_SUBJECT, random));
        }
    }

    private void writeRaw(CorpusFolder out) throws IOException {
        List<byte[]> entries = encyclopaedia(random("encyclopaedia"));
        int half = entries.size() / 2;
        out.writeRecords("raw/encyclopaedia/entries-0.json", entries.subList(0, half));
        out.writeRecords("raw/encyclopaedia/entries-1.json", entries.subList(half, entries.size()));
        out.writeRecords("raw/conversations/dialogues.json", conversations(random("conversations")));
        List<byte[]> exercises = exercises(random("exercises"));
        int third = exercises.size() / 3;
        out.writeRecords("raw/exercises/book-0.jsonl", exercises.subList(0, third));
        out.writeRecords("raw/exercises/book-1.jsonl.gz", exercises.subList(third, 2 * third));
        out.writeRecords("raw/exercises/book-2.jsonl.zst", exercises.subList(2 * third, exercises.size()));
        List<byte[]> stories = stories(random("stories"));
        out.writeRecords("raw/stories/stories-0.jsonl", stories.subList(0, stories.size() / 2));
        out.writeRecords("raw/stories/stories-1.jsonl.gz", stories.subList(stories.size() / 2, stories.size()));
        out.writeRecords("raw/programs/programs.jsonl", programs(random("programs")));
    }

    private CounterRandom random(String stream) {
        return new CounterRandom(seed, stream);
    }

    private List<byte[]> encyclopaedia(CounterRandom random) throws IOException {
        Encyclopaedia encyclopaedia = new Encyclopaedia(world);
        List<byte[]> lines = new ArrayList<>();
        for (int variant = 0; variant < VARIANTS_PER_THING; variant++) {
            for (World.Category category : world.categories()) {
                for (World.Thing thing : category.members()) {
                    lines.add(entry(encyclopaedia.thing(category, thing, random), random));
                }
            }
        }
        for (int variant = 0; variant < VARIANTS_PER_COUNTRY; variant++) {
            for (World.Country country : world.countries()) {
                lines.add(entry(encyclopaedia.country(country, random), random));
            }
        }
        for (int i = 0; i < LISTS; i++) {
            lines.add(entry(encyclopaedia.lists(random), random));
        }
        for (int i = 0; i < GLOSSARIES; i++) {
            lines.add(entry(encyclopaedia.glossary(random), random));
        }
        for (int i = 0; i < ENGLISH_LISTS; i++) {
            lines.add(entry(encyclopaedia.englishLists(random), random));
        }
        for (int i = 0; i < ENGLISH_GLOSSARIES; i++) {
            lines.add(entry(encyclopaedia.englishGlossary(random), random));
        }
        lines.add(bytes(JSON.createObjectNode().put("title", "没有摘要").putNull("summary")));
        lines.add(bytes(JSON.createObjectNode()
                .put("title", "章节不是列表")
                .put("summary", "这一条的章节写成了一个字符串，读的时候应当放进隔离区。")
                .put("sections", "正文")));
        return random.shuffled(withDirtyRecords(lines, random));
    }

    private byte[] entry(Encyclopaedia.Entry entry, CounterRandom random) throws IOException {
        ObjectNode node = JSON.createObjectNode();
        node.put("title", entry.title());
        node.put("summary", entry.summary());
        ArrayNode sections = node.putArray("sections");
        for (Encyclopaedia.Section section : entry.sections()) {
            sections.addObject()
                    .put("title", section.title())
                    .put("content", TextNoise.maybeCorrupt(section.content(), random));
        }
        ArrayNode tags = node.putArray("tags");
        entry.tags().forEach(tags::add);
        node.put("url", "http://baike.example.com/item/" + random.nextInt(1_000_000));
        return bytes(node);
    }

    private List<byte[]> conversations(CounterRandom random) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        for (int i = 0; i < DIALOGUES; i++) {
            ObjectNode node = JSON.createObjectNode();
            ArrayNode turns = node.putArray("conversations");
            for (Passages.Turn turn : dialogues.dialogue(random)) {
                String answer = random.chance(NOISY_ANSWER_PERCENT)
                        ? TextNoise.maybeCorrupt(turn.answer(), random)
                        : turn.answer();
                turns.addObject().put("from", "human").put("value", turn.question());
                turns.addObject().put("from", "assistant").put("value", answer);
            }
            node.put("id", String.valueOf(i));
            lines.add(bytes(node));
        }
        return withDirtyRecords(lines, random);
    }

    private List<byte[]> exercises(CounterRandom random) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        for (int i = 0; i < EXERCISES; i++) {
            ExamItem item = questionGenerator.exercise(random);
            String solution = String.join("\n", item.letter(), item.explanation(), item.wrongOptionLetters(random));
            lines.add(text(TextNoise.maybeCorrupt(item.prompt() + solution, random)));
        }
        for (int i = 0; i < ENGLISH_EXERCISES; i++) {
            ExamItem item = questionGenerator.englishExercise(random);
            lines.add(text(
                    TextNoise.maybeCorrupt(item.englishPrompt() + item.letter() + "\n" + item.explanation(), random)));
        }
        return random.shuffled(withDirtyRecords(lines, random));
    }

    private List<byte[]> stories(CounterRandom random) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        for (int i = 0; i < WALKS; i++) {
            String walk = passages.walk(random);
            lines.add(text(TextNoise.maybeCorrupt(walk, random)));
            if (random.chance(NEAR_DUPLICATE_PERCENT)) {
                lines.add(text(TextNoise.nearDuplicate(walk, random)));
            }
        }
        for (int i = 0; i < ENGLISH_WALKS; i++) {
            lines.add(text(TextNoise.maybeCorrupt(passages.englishWalk(random), random)));
        }
        for (int i = 0; i < JOURNEYS; i++) {
            lines.add(text(TextNoise.maybeCorrupt(passages.journey(random), random)));
        }
        for (int i = 0; i < SUMS; i++) {
            lines.add(text(passages.sums(random)));
        }
        for (int i = 0; i < LOW_QUALITY_DOCUMENTS; i++) {
            World.Thing thing = random.pick(random.pick(world.categories()).members());
            lines.add(text(TextNoise.lowQualityText(thing.name().zh(), random)));
        }
        return random.shuffled(withDirtyRecords(lines, random));
    }

    private List<byte[]> programs(CounterRandom random) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        for (int i = 0; i < PROGRAMS; i++) {
            lines.add(text(passages.program(random)));
        }
        return withDirtyRecords(lines, random);
    }

    /** Returns a copy with a few exact duplicates, malformed records and a blank line inserted. */
    private static List<byte[]> withDirtyRecords(List<byte[]> lines, CounterRandom random) {
        List<byte[]> out = new ArrayList<>(lines);
        int duplicates = Math.max(1, lines.size() / 50);
        for (int i = 0; i < duplicates; i++) {
            out.add(random.nextInt(out.size()), random.pick(lines));
        }
        for (int kind = 0; kind < 5; kind++) {
            out.add(random.nextInt(out.size()), TextNoise.brokenRecord(kind));
        }
        out.add(random.nextInt(out.size()), new byte[0]);
        return out;
    }

    private byte[] text(String text) throws IOException {
        return bytes(JSON.createObjectNode().put("text", text));
    }

    private byte[] bytes(JsonNode node) throws IOException {
        return JSON.writeValueAsBytes(node);
    }
}
