package org.steelworks.core.halving;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HalvingScheduleTest {
    /** 10^(-2/3) is 0.21544, 10^(-1/3) is 0.46416, and 10^(-1/2) is 0.31623. */
    @Test
    void shouldSpaceTheRoundsGeometrically() {
        assertThat(new HalvingSchedule(3, 27).steps(1000)).containsExactly(100L, 215L, 464L);
        assertThat(new HalvingSchedule(3, 9).steps(1000)).containsExactly(100L, 316L);
        assertThat(new HalvingSchedule(3, 3).steps(1000)).containsExactly(250L);
        assertThat(new HalvingSchedule(2, 4).steps(90)).containsExactly(10L, 30L);
        assertThat(new HalvingSchedule(3, 27).steps(4)).containsExactly(1L, 1L, 1L);
    }

    @ParameterizedTest
    @CsvSource({"3,2,1", "3,3,1", "3,4,2", "3,27,3", "3,28,4", "2,256,8", "2147483647,256,1"})
    void shouldHaveRoundsUntilOneSettingIsLeft(int factor, int settings, int rounds) {
        assertThat(new HalvingSchedule(factor, settings).rounds()).isEqualTo(rounds);
    }

    @ParameterizedTest
    @CsvSource({"27,1", "9,3"})
    void shouldUseAtMostAQuarterOfTheStepsOf27Points(int settings, int seeds) {
        for (long steps = 10; steps <= 3000; steps++) {
            List<Long> rounds = new HalvingSchedule(3, settings).steps(steps);
            long used = seeds * steps;
            int left = settings;
            for (long step : rounds) {
                used += (left - left / 3) * (long) seeds * step;
                left /= 3;
            }
            assertThat(left).isOne();
            assertThat(4 * used).as("%d steps", steps).isLessThanOrEqualTo(27 * steps);
        }
    }
}
