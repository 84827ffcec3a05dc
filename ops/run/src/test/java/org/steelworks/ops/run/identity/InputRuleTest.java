package org.steelworks.ops.run.identity;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.run.identity.InputRule.Verdict;
import org.steelworks.ops.run.identity.InputRule.Version;

class InputRuleTest {
    private static Version version(String location, String digest) {
        return new Version(location, Optional.ofNullable(digest));
    }

    @ParameterizedTest
    @CsvSource({
        "/a/rows,       1, /b/other,      1, true,  SAME",
        "/a/rows,       1, /a/rows,       2, true,  EDITED",
        "/a/rows,       1, /b/rows,       2, true,  REPLACED",
        "/a/rows,       1, /a/rows,        , false, SAME",
        "/a/rows,       1, /a/rows,        , true,  UNREADABLE",
        "/a/rows,       1, /b/rows,        , false, SAME",
        "/a/rows,       1, /a/typo,        , false, UNKNOWN",
        "/a/rows,        , /a/rows,       2, true,  SAME",
        "/a/rows,        , /b/rows,       2, true,  MOVED",
        "/a/run@1,      1, /a/run@2,       , true,  UNKNOWN",
        "s3://a/rows,   1, s3://b/rows,    , false, UNKNOWN",
        "/a/uploads/0000000000000000/1/rows, , /b/uploads/ffffffffffffffff/1/rows, , true, SAME",
        "/a/uploads/0000000000000000/1/rows, , /a/uploads/0000000000000000/2/rows, , true, UNKNOWN"
    })
    void shouldJudgeByContentAndOnlyThenByLocation(
            String recorded, String recordedDigest, String location, String digest, boolean exists, Verdict expected) {
        assertThat(InputRule.compare("input", version(recorded, recordedDigest), version(location, digest), exists)
                        .verdict())
                .isEqualTo(expected);
    }
}
