package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobStorageTest {
    private static final Path DIR = Path.of("/shared/steel");

    @ParameterizedTest
    @CsvSource({
        "postgresql://steel:a%40b@db:5433/mill?sslmode=require, jdbc:postgresql://db:5433/mill?sslmode=require, steel, a@b",
        "'postgresql://steel:a+b:c@db1:5432,db2:5433/mill', 'jdbc:postgresql://db1:5432,db2:5433/mill?targetServerType=primary', steel, a+b:c",
        "'postgresql://steel@db1,db2/mill?target_session_attrs=read-write&sslmode=verify-full',"
                + " 'jdbc:postgresql://db1,db2/mill?sslmode=verify-full&targetServerType=primary', steel, from-file",
        "postgres://steel@db/mill, jdbc:postgresql://db/mill, steel, from-file",
        "jdbc:postgresql://db/mill?user=steel, jdbc:postgresql://db/mill?user=steel, '', from-file",
    })
    void shouldParseDatabaseAddresses(String address, String url, String user, String password) {
        assertThat(JobStorage.of(address, "from-file", DIR, false))
                .isEqualTo(new JobStorage(url, user, password, "/shared/steel", false));
    }

    @ParameterizedTest
    @CsvSource({
        "mysql://a:canary@db/mill",
        "postgresql://canary-db/mill",
        "postgresql://steel:canary@db",
        "canary db",
        "postgresql:canary",
        "'postgresql://steel:canary@db1,/mill'",
        "postgresql://steel:canary@db/mill?target_session_attrs=standby"
    })
    void shouldExplainTheFormatWithoutLeakingTheAddress(String address) {
        assertThatThrownBy(() -> JobStorage.of(address, "", DIR, false))
                .hasMessageContaining("postgresql://USER:PASSWORD@HOST:5432/DATABASE")
                .hasMessageNotContaining("canary");
    }

    @Test
    void shouldRequireAnAbsolutePath() {
        assertThatThrownBy(() -> JobStorage.of("postgresql://steel@db/mill", "", Path.of("jobs"), true))
                .hasMessageContaining("give an absolute path");
    }
}
