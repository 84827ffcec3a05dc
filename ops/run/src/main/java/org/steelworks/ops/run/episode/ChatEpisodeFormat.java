package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.finetune.row.ExampleReader;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Shows episodes in a model's chat template, with the fixed date of training. A run's rows say how its template follows
 * from the starting files ({@link EpisodeRow}), so a worker needs no other file. The caller closes the tokenizer.
 */
public final class ChatEpisodeFormat implements EpisodeFormat {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ModelConventions model;
    private final Tokenizer tokenizer;
    private final LiteralText literal;

    /** All rows of a run or command describe the same template, so this has one entry. */
    private final Map<Optional<EpisodeRow.Template>, EpisodeTemplate> templates = new HashMap<>();

    private volatile Reason warning = Reason.NONE;

    private ChatEpisodeFormat(ModelConventions model, Tokenizer tokenizer) {
        this.model = model;
        this.tokenizer = tokenizer;
        this.literal = new LiteralText(tokenizer);
    }

    /**
     * Blocks on disk I/O.
     *
     * @param folder a run's starting files, or a model's tokenizer folder
     */
    public static EpisodeFormat open(Path folder, Tokenizer tokenizer) {
        try {
            return of(ModelConventions.ofTokenizer(folder), tokenizer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the format of a loaded model, whose conventions may have another template or thinking mode than its files. */
    public static EpisodeFormat of(ModelConventions model, Tokenizer tokenizer) {
        return new ChatEpisodeFormat(model, tokenizer);
    }

    @Override
    public Conversation open(String row, Environment.Opening opening) {
        try {
            EpisodeRow start = EpisodeRow.of(JSON.readTree(row));
            if (opening.observation().isBlank() && start.messages().stream().noneMatch(ExampleReader::isQuestion)) {
                throw new RewardFailed(
                        "an episode has nothing to show to the model, because its row has no prompt and the environment's first observation is empty: add a prompt to the rows, or name the field to show with grpo.environment.observation, such as metadata.question");
            }
            return new ChatConversation(
                    template(start.template()),
                    literal,
                    start.messages(),
                    opening,
                    () -> warning = ReasonCode.TEMPLATE_REWRITES_TURNS.of());
        } catch (RefusedConversation e) {
            throw refused("the start of an episode", e);
        } catch (IOException e) {
            throw new RewardFailed("an episode cannot be shown to the model: " + e.getMessage());
        }
    }

    private EpisodeTemplate template(Optional<EpisodeRow.Template> ofRun) throws IOException {
        EpisodeTemplate template = templates.get(ofRun);
        if (template == null) {
            template = EpisodeTemplate.of(model, tokenizer, ofRun);
            templates.put(ofRun, template);
        }
        return template;
    }

    static RewardFailed refused(String subject, RefusedConversation cause) {
        return new RewardFailed("the model's chat template cannot show " + subject + " (" + cause.getMessage()
                + "): choose another model or data.template");
    }

    @Override
    public Reason warning() {
        return warning;
    }
}
