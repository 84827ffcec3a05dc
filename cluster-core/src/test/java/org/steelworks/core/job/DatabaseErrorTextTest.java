package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class DatabaseErrorTextTest {
    @Test
    void shouldKeepTheFirstLineWithoutATrailingPeriod() {
        assertThat(DatabaseErrorText.of(new SQLException("Connection refused. Is the server there?\n  Position: 4")))
                .isEqualTo("Connection refused. Is the server there?");
        assertThat(DatabaseErrorText.of(new SQLException("This connection has been closed.")))
                .isEqualTo("This connection has been closed");
        assertThat(DatabaseErrorText.of(new SQLException())).isEqualTo("no reason given");
        assertThat(DatabaseErrorText.of(new SQLException("\n"))).isEqualTo("no reason given");
    }
}
