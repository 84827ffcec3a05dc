package org.steelworks.data.clean.recipe;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.clean.filter.PerplexityFilter;
import org.steelworks.text.ngram.TextPerplexity;
import org.steelworks.text.piece.SentencePieces;

/** Creates the perplexity filter, which needs user-supplied SentencePiece and KenLM models. */
final class PerplexityModels {
    private PerplexityModels() {}

    static OperatorEntry entry() {
        return new OperatorEntry(
                PerplexityFilter.NAME,
                List.of(
                        OperatorParameter.text("lang", "en", "Language, by which the model files are named."),
                        OperatorParameter.number("min_ppl", 0.0, "Minimum perplexity."),
                        OperatorParameter.number("max_ppl", 1500.0, "Maximum perplexity."),
                        WordModels.SP_MODEL,
                        OperatorParameter.text(
                                "kenlm_model",
                                "",
                                "KenLM model, binary or ARPA; else <lang>.arpa.bin or <lang>.arpa there.")),
                PerplexityModels::filter);
    }

    private static PerplexityFilter filter(Arguments arguments) {
        SentencePieces pieces = WordModels.loadSentencePiece(arguments);
        String lang = ModelFiles.language(arguments);
        Path model = arguments.findModelFile(
                "a KenLM model of language " + lang, "kenlm_model", lang + ".arpa.bin", lang + ".arpa");
        return new PerplexityFilter(
                new TextPerplexity(pieces, ModelFiles.loadKenLm(model)),
                arguments.getDouble("min_ppl"),
                arguments.getDouble("max_ppl"));
    }
}
