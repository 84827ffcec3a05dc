package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Generates four-choice arithmetic word problems in CMMLU's layout. */
final class SyntheticQuestions {
    static final String SUBJECT = "sums";

    private static final List<String> PLACES = List.of("码头的仓库", "山脚下的果园", "学校的图书室", "城南的面包房", "河边的木工厂");
    private static final List<String> THINGS = List.of("苹果", "旧书", "木箱", "面粉", "玻璃瓶", "煤油灯");
    private static final String LETTERS = "ABCD";

    private SyntheticQuestions() {}

    /** Writes {@code dev} with the examples and {@code test} with the questions. */
    static void write(Path folder, int examples, int questions, long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        write(folder.resolve("dev"), rows(examples, random));
        write(folder.resolve("test"), rows(questions, random));
    }

    private static void write(Path folder, List<String> rows) throws IOException {
        Files.createDirectories(folder);
        Files.write(folder.resolve(SUBJECT + ".csv"), rows, StandardCharsets.UTF_8);
    }

    /** Returns a CSV header and rows. No field contains a comma. */
    static List<String> rows(int count, SplittableRandom random) {
        List<String> rows = new ArrayList<>(List.of("Question,A,B,C,D,Answer"));
        for (int row = 0; row < count; row++) {
            int initial = random.nextInt(200, 900);
            int removed = random.nextInt(20, 100);
            int added = random.nextInt(20, 100);
            int correctOption = random.nextInt(LETTERS.length());
            StringBuilder line = new StringBuilder("%s里原来有%d件%s，早上运走了%d件，傍晚又送来了%d件。现在那里一共有多少件？"
                    .formatted(
                            PLACES.get(random.nextInt(PLACES.size())),
                            initial,
                            THINGS.get(random.nextInt(THINGS.size())),
                            removed,
                            added));
            for (int option = 0; option < LETTERS.length(); option++) {
                line.append(',').append(initial - removed + added + 10 * (option - correctOption));
            }
            rows.add(line.append(',').append(LETTERS.charAt(correctOption)).toString());
        }
        return rows;
    }
}
