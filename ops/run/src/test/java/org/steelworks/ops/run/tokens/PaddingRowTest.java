package org.steelworks.ops.run.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;

class PaddingRowTest {
    @ParameterizedTest
    @CsvSource({"7, 1, 1", "7, 8, -1", "1, 1, -1"})
    void shouldKeepThePaddingRowOnlyForATokenThatOnlyPads(int eosId, int padId, int expectedRow) {
        ModelSpec model = ModelConfigReader.read("{\"model_type\": \"olmo2\", \"pad_token_id\": 1}", "config.json");

        ModelSpec decided = new TokenDescription(
                        null, "shards", "digest", 9, -1, eosId, List.of(), padId, -100, Map.of())
                .applyTo(model);

        assertThat(decided.blocks().paddingRow()).isEqualTo(expectedRow);
        assertThat(model.withTokenIdsOf(decided)).isEqualTo(decided);
    }
}
