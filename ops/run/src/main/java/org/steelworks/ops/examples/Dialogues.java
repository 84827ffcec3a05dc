package org.steelworks.ops.examples;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Generates the quickstart's conversations in Chinese and English. Questions vary in wording, case and punctuation, so
 * that the model's answer depends only on the thing that a question names.
 */
record Dialogues(World world) {
    private static final int MAX_TURNS = 8;

    private static final List<String> CATEGORY_ZH = List.of(
            "%s是什么？",
            "什么是%s？",
            "%s属于什么类别？",
            "%s是哪一类？",
            "%s是什么东西？",
            "%s是哪种东西呢？",
            "介绍一下%s。",
            "那%s呢？",
            "%s算什么？",
            "可以讲一讲%s的类别吗？",
            "你知道%s吗？",
            "%s？",
            "%s到底指什么？",
            "“%s”是什么意思？",
            "%s该怎么分类？",
            "%s归哪类？",
            "说说%s吧。",
            "%s算是哪种事物？");
    private static final List<String> CATEGORY_EN = List.of(
            "What is %s?",
            "What's %s?",
            "What are %s?",
            "What kind of thing is %s?",
            "Which category does %s belong to?",
            "Tell me about %s.",
            "Do you know what %s is?",
            "What does %s mean?",
            "And %s?",
            "What about %s?",
            "Define %s.",
            "Identify %s.",
            "Categorize %s.",
            "Discuss %s.",
            "I want to know more about %s.",
            "%s is what?",
            "%s?",
            "What does \"%s\" stand for?",
            "How would you classify %s?",
            "Which group is %s in?",
            "I wonder what %s might be.",
            "What sort of item is %s, then?");
    private static final List<String> CAPITAL_ZH = List.of("%s的首都在哪里？", "%s的首都是什么？", "%s的首都是哪个城市？");
    private static final List<String> CAPITAL_EN =
            List.of("Which city is the capital of %s?", "What is the capital of %s?", "Capital of %s?");
    private static final List<String> OPENINGS_ZH = List.of("请问", "你好，", "请告诉我，", "我想知道", "那么");
    private static final List<String> OPENINGS_EN =
            List.of("Hi, ", "Hello! ", "Please, ", "So ", "OK. ", "Can you say: ");
    private static final List<String> CLOSINGS_ZH = List.of("谢谢！", "快说呀！", "我忘啦。", "麻烦讲讲。", "想学习嘛。");
    private static final List<String> CLOSINGS_EN =
            List.of(" Thanks!", " Just curious.", " I forgot.", " Quickly, please.");
    private static final List<String> GREETINGS_ZH = List.of("你好", "你好", "你好！", "您好", "你是谁？", "你能做什么？");
    private static final List<String> GREETINGS_EN =
            List.of("Hello", "Hello!", "Hi", "Who are you?", "What can you do?");

    /** Words outside the world. Without them, the model would give any word a category. */
    private static final List<String> UNKNOWN_ZH = List.of(
            "电脑 手机 太阳 月亮 爱情 音乐 历史 数学 房子 足球 面包 钥匙 窗户 电影 石头 宇宙 朋友 银行 雨伞 铅笔 狗 猫 梦 雪 风筝 眼镜 互联网 冰箱 时间 魔法".split(" "));

    private static final List<String> UNKNOWN_EN = List.of(("computer phone sun moon love history house ball bread key"
                    + " window film stone universe friend bank umbrella pencil dog cat dream snow kite internet fridge"
                    + " magic island engine robot number quiz village jewel zoo actor ocean yard lamp game virus")
            .split(" "));

    private static final String TYPOS_EN = "abcdefghijklmnopqrstuvwxyz";
    private static final String TYPOS_ZH = "能否帮把给再还就也都很真又才要会被让从向跟比较些样啊哦嗯哈竟究释答教懂解概念型品";

    private static final List<String> ENDINGS = List.of("", "", "", "?", "?", ".", "!", " ?", "??", "？", "。");

    List<Passages.Turn> dialogue(CounterRandom random) {
        List<Passages.Turn> turns = new ArrayList<>();
        int count = 1 + random.nextInt(MAX_TURNS);
        for (int i = 0; i < count; i++) {
            // An English name has more spellings to learn than a Chinese one.
            turns.add(random.chance(58) ? englishTurn(random) : chineseTurn(random));
        }
        return turns;
    }

    private Passages.Turn chineseTurn(CounterRandom random) {
        World.Category category = random.pick(world.categories());
        World.Thing thing = random.pick(category.members());
        World.Country country = random.pick(world.countries());
        int draw = random.nextInt(100);
        Passages.Turn turn;
        if (draw < 6) {
            turn = new Passages.Turn(random.pick(GREETINGS_ZH), "你好！你可以问我：苹果是什么？");
        } else if (draw < 10) {
            turn = new Passages.Turn(chineseQuestion(random.pick(UNKNOWN_ZH), random), "我不认识这个词。");
        } else if (draw < 24) {
            turn = Passages.capitalTurn(country)
                    .withQuestion(
                            random.pick(CAPITAL_ZH).formatted(country.name().zh()));
        } else if (draw < 33) {
            turn = Passages.examplesTurn(category, random);
        } else if (draw < 46) {
            turn = Passages.categoryTurn(category, thing);
        } else {
            turn = Passages.categoryTurn(category, thing)
                    .withQuestion(chineseQuestion(thing.name().zh(), random));
        }
        return turn.withQuestion(varyEnding(turn.question(), random));
    }

    private Passages.Turn englishTurn(CounterRandom random) {
        World.Category category = random.pick(world.categories());
        World.Thing thing = random.pick(category.members());
        World.Country country = random.pick(world.countries());
        int draw = random.nextInt(100);
        Passages.Turn turn;
        if (draw < 4) {
            turn = new Passages.Turn(random.pick(GREETINGS_EN), "Hello! You can ask me: What is an apple?");
        } else if (draw < 8) {
            turn = new Passages.Turn(
                    englishQuestion(new World.Name("", random.pick(UNKNOWN_EN)), random), "I do not know that word.");
        } else if (draw < 20) {
            turn = Passages.englishCapitalTurn(country)
                    .withQuestion(
                            random.pick(CAPITAL_EN).formatted(country.name().en()));
        } else if (draw < 32) {
            turn = Passages.englishCategoryTurn(category, thing);
        } else if (draw < 36) {
            turn = Passages.englishCategoryTurn(category, thing)
                    .withQuestion(thing.name().en() + "?");
        } else {
            turn = Passages.englishCategoryTurn(category, thing).withQuestion(englishQuestion(thing.name(), random));
        }
        return turn.withQuestion(varyEnding(varyCase(turn.question(), random), random));
    }

    private static String chineseQuestion(String name, CounterRandom random) {
        return (random.chance(20) ? random.pick(OPENINGS_ZH) : "")
                + maybeMistyped(random.pick(CATEGORY_ZH), TYPOS_ZH, random).formatted(name)
                + (random.chance(10) ? random.pick(CLOSINGS_ZH) : "");
    }

    private static String englishQuestion(World.Name name, CounterRandom random) {
        return (random.chance(15) ? random.pick(OPENINGS_EN) : "")
                + maybeMistyped(random.pick(CATEGORY_EN), TYPOS_EN, random).formatted(mention(name, random))
                + (random.chance(8) ? random.pick(CLOSINGS_EN) : "");
    }

    /** Sometimes inserts letters into a wording. The model then learns that only the name has to be a known word. */
    private static String maybeMistyped(String wording, String letters, CounterRandom random) {
        StringBuilder text = new StringBuilder(wording);
        for (int typos = random.chance(25) ? 1 + random.nextInt(3) : 0; typos > 0; typos--) {
            int at = random.nextInt(text.length());
            if (Character.isLetter(text.charAt(at)) && (at == 0 || text.charAt(at - 1) != '%')) {
                text.insert(at, letters.charAt(random.nextInt(letters.length())));
            }
        }
        return text.toString();
    }

    private static String mention(World.Name name, CounterRandom random) {
        String plural = name.en().endsWith("s") ? name.en() : name.en() + "s";
        return random.pick(List.of(name.enWithArticle(), name.enWithArticle(), "the " + name.en(), name.en(), plural));
    }

    /** Returns the text as a sentence, in lower case, with each word capitalized, or in upper case. */
    private static String varyCase(String text, CounterRandom random) {
        int draw = random.nextInt(100);
        if (draw < 45) {
            return capitalized(text);
        }
        if (draw < 70) {
            return text.toLowerCase(Locale.ROOT);
        }
        if (draw < 86) {
            List<String> words = new ArrayList<>();
            for (String word : text.split(" ", -1)) {
                words.add(word.length() > 2 ? capitalized(word) : word);
            }
            return String.join(" ", words);
        }
        return text.toUpperCase(Locale.ROOT);
    }

    private static String capitalized(String text) {
        return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
    }

    /** Keeps, replaces or drops the final punctuation mark. */
    private static String varyEnding(String question, CounterRandom random) {
        return random.chance(50) ? question : question.replaceFirst("\\P{L}$", "") + random.pick(ENDINGS);
    }
}
