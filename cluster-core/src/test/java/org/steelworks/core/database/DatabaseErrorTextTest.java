package org.steelworks.core.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseErrorTextTest {
    /** No driver accepts these URLs, so nothing connects, and the JDBC error quotes the whole URL. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:typo://127.0.0.1/jobs?user=steel&password=canary",
                "jdbc:typo://127.0.0.1/jobs;PASSWORD=my canary",
                "jdbc:typo://steel:a@canary@127.0.0.1/jobs"
            })
    void shouldNameTheDatabaseWithoutItsPassword(String url) {
        Database database = new Database(Database.Kind.POSTGRESQL, url, "steel", "canary", 1, null);

        assertThat(database.redactedUrl()).isEqualTo("jdbc:typo://127.0.0.1/jobs");
        assertThatThrownBy(() -> JournalSchema.ensure(database))
                .hasMessageContaining("No suitable driver found for jdbc:typo://127.0.0.1/jobs")
                .hasMessageNotContaining("canary")
                .hasNoCause();
    }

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
