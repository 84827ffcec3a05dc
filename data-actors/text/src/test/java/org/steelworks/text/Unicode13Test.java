package org.steelworks.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the pinned Unicode 13 character classes. Each expected value is the sum of the code points that Java 17's
 * {@link Character} method accepts.
 */
class Unicode13Test {
    private static long sum(IntPredicate member) {
        return IntStream.rangeClosed(0, Character.MAX_CODE_POINT)
                .filter(member)
                .asLongStream()
                .sum();
    }

    @Test
    void shouldMatchJava17CharacterClassesOnEveryJdk() {
        Pattern digit = Pattern.compile(Unicode13.DIGIT_CLASS);

        assertThat(sum(Unicode13.LETTERS::contains)).isEqualTo(13_862_360_769L);
        assertThat(sum(Unicode13.DIGITS::contains)).isEqualTo(29_877_885L);
        assertThat(sum(c -> digit.matcher(Character.toString(c)).matches())).isEqualTo(29_877_885L);
        assertThat(sum(Unicode13.LOWERCASE::contains)).isEqualTo(97_767_830L);
        assertThat(sum(Unicode13.UPPERCASE::contains)).isEqualTo(93_014_749L);
        assertThat(sum(Unicode13.IDEOGRAPHS::contains)).isEqualTo(12_362_092_675L);
    }
}
