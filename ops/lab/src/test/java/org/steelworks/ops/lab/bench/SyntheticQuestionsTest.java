package org.steelworks.ops.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class SyntheticQuestionsTest {
    private static final Pattern ROW =
            Pattern.compile("\\D+(\\d+)\\D+(\\d+)\\D+(\\d+)[^,]+,(\\d+),(\\d+),(\\d+),(\\d+),([A-D])");

    @Test
    void shouldLabelTheCorrectOption() {
        List<String> rows = SyntheticQuestions.rows(50, new SplittableRandom(3));

        assertThat(rows).hasSize(51);
        assertThat(rows.get(0)).isEqualTo("Question,A,B,C,D,Answer");
        for (String row : rows.subList(1, 51)) {
            Matcher parts = ROW.matcher(row);
            assertThat(parts.matches()).as(row).isTrue();
            int sum = Integer.parseInt(parts.group(1))
                    - Integer.parseInt(parts.group(2))
                    + Integer.parseInt(parts.group(3));
            int letter = "ABCD".indexOf(parts.group(8));
            assertThat(parts.group(4 + letter)).isEqualTo(Integer.toString(sum));
            assertThat(List.of(parts.group(4), parts.group(5), parts.group(6), parts.group(7)))
                    .doesNotHaveDuplicates();
        }
        assertThat(SyntheticQuestions.rows(50, new SplittableRandom(3))).isEqualTo(rows);
    }
}
