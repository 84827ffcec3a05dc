package org.steelworks.ops.examples;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Generates a multiple-choice benchmark and the training exercises for it. Exercises use the benchmark's facts and
 * wording, but never the same options for the same question. A model therefore has to learn the fact and cannot
 * memorize the item.
 */
final class QuestionGenerator {
    /** Questions per subject in {@code test}: a multiple of four, so that the letters are balanced. */
    static final int TEST_PER_SUBJECT = 40;

    static final int DEV_PER_SUBJECT = 5;

    /** The percentage of items with a hard distractor: a wrong option from a category that other items ask about. */
    private static final int HARD_PERCENT = 20;

    private static final List<String> CATEGORY_QUESTIONS = List.of(
            "请仔细阅读下面给出的四个词语，其中哪个词语是大家平时所说的%s的名称？",
            "在下面给出的四个词语当中，只有其中的某个词语属于%s，请问是哪个词语？", "请从下面给出的四个词语里面，准确地找出那个属于%s的词语，它是哪个？");
    private static final List<String> CATEGORY_QUESTIONS_EN =
            List.of("Which of these words is the name of %s?", "Find among the words below the name of %s.");

    private final World world;
    private final Set<String> benchmarkKeys = new HashSet<>();

    QuestionGenerator(World world) {
        this.world = world;
    }

    /** Generates one subject's benchmark items, with balanced answer letters. Later exercises exclude these items. */
    List<ExamItem> benchmarkItems(World.Subject subject, int count, CounterRandom random) {
        List<Integer> answerIndices = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            answerIndices.add(i % 4);
        }
        List<ExamItem> items = new ArrayList<>();
        for (int answerIndex : random.shuffled(answerIndices)) {
            ExamItem item = question(subject, answerIndex, random);
            while (!benchmarkKeys.add(item.deduplicationKey())) {
                item = question(subject, answerIndex, random);
            }
            items.add(item);
        }
        return items;
    }

    /** Generates an exercise that is not in the benchmark. */
    ExamItem exercise(CounterRandom random) {
        while (true) {
            ExamItem item = question(random.pick(world.subjects()), random.nextInt(4), random);
            if (!benchmarkKeys.contains(item.deduplicationKey())) {
                return item;
            }
        }
    }

    /** An exercise in English about a category. */
    ExamItem englishExercise(CounterRandom random) {
        World.Category category = random.pick(testedCategories());
        World.Subject subject = world.subjects().stream()
                .filter(s -> s.key().equals(category.subject()))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("world.json: no subject " + category.subject()));
        int answerIndex = random.nextInt(4);
        World.Name correct = random.pick(category.members()).name();
        List<World.Name> names = options(correct, pickFromOtherCategory(category, random), answerIndex, random);
        String kind = category.name().enWithArticle();
        String question = random.pick(CATEGORY_QUESTIONS_EN).formatted(kind);
        String explanation = "Note: the %s (%s) is %s.".formatted(correct.en(), correct.zh(), kind);
        return new ExamItem(
                subject, question, names.stream().map(World.Name::en).toList(), answerIndex, explanation);
    }

    private ExamItem question(World.Subject subject, int answerIndex, CounterRandom random) {
        List<World.Category> categories = world.categories().stream()
                .filter(c -> c.subject().equals(subject.key()))
                .toList();
        return categories.isEmpty()
                ? geography(subject, answerIndex, random)
                : category(subject, random.pick(categories), answerIndex, random);
    }

    private ExamItem category(World.Subject subject, World.Category category, int answerIndex, CounterRandom random) {
        World.Name correct = random.pick(category.members()).name();
        List<World.Name> names = options(correct, pickFromOtherCategory(category, random), answerIndex, random);
        String kind = category.name().zh();
        String question = random.pick(CATEGORY_QUESTIONS).formatted(kind);
        String explanation = "解析：%s (%s) 是一种%s。".formatted(correct.zh(), correct.en(), kind);
        return new ExamItem(
                subject, question, names.stream().map(World.Name::zh).toList(), answerIndex, explanation);
    }

    private ExamItem geography(World.Subject subject, int answerIndex, CounterRandom random) {
        List<World.Country> countries = random.sample(world.countries(), 2);
        boolean capital = random.chance(50);
        World.Name correct =
                capital ? countries.get(0).capital() : countries.get(0).river();
        World.Name other =
                capital ? countries.get(1).capital() : countries.get(1).river();
        List<World.Name> names = options(correct, other, answerIndex, random);
        String country = countries.get(0).name().zh();
        String question = (capital ? "请仔细阅读下面给出的四个名称，其中哪个名称是%s的首都所在的城市？" : "请仔细阅读下面给出的四个名称，其中哪个名称是流过%s的最大的河流？")
                .formatted(country);
        String explanation = (capital ? "解析：%s (%s) 是%s的首都。" : "解析：%s (%s) 是流过%s的大河。")
                .formatted(correct.zh(), correct.en(), country);
        return new ExamItem(
                subject, question, names.stream().map(World.Name::zh).toList(), answerIndex, explanation);
    }

    /**
     * Returns {@code correct} and three distractors. These are everyday things that no question asks about, but one may
     * be replaced by {@code hardDistractor}.
     */
    private List<World.Name> options(
            World.Name correct, World.Name hardDistractor, int answerIndex, CounterRandom random) {
        List<World.Category> everyday =
                world.categories().stream().filter(c -> c.subject().isEmpty()).toList();
        List<World.Name> names = new ArrayList<>();
        random.sample(everyday, 3)
                .forEach(c -> names.add(random.pick(c.members()).name()));
        if (random.chance(HARD_PERCENT)) {
            names.set(random.nextInt(3), hardDistractor);
        }
        names.add(answerIndex, correct);
        return names;
    }

    @SuppressWarnings("ReferenceEquality")
    private World.Name pickFromOtherCategory(World.Category category, CounterRandom random) {
        List<World.Category> others =
                testedCategories().stream().filter(c -> c != category).toList();
        return random.pick(random.pick(others).members()).name();
    }

    private List<World.Category> testedCategories() {
        return world.categories().stream().filter(c -> !c.subject().isEmpty()).toList();
    }
}
