package org.steelworks.ops.cli.model;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.CommandWords;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.finetune.SampledAnswers;
import org.steelworks.ops.run.identity.ContentDigests;
import org.steelworks.ops.run.identity.InputRule;
import org.steelworks.ops.run.identity.InputRule.Finding;
import org.steelworks.ops.run.identity.InputRule.Verdict;
import org.steelworks.ops.run.identity.InputRule.Version;
import org.steelworks.ops.run.identity.ResumeChanges;
import org.steelworks.ops.run.play.EpisodeSettings;

/**
 * The inputs and options of {@code steel sample}, which it stores in its output folder. Inputs are known by their
 * content ({@link InputRule}). The folders of earlier releases have no digests.
 *
 * @param reward the built-in reward, which is used if {@code rewardCommand} is empty
 */
record SampleSettings(
        ModelChoice model,
        Path prompts,
        Map<FieldRole, String> columns,
        int completions,
        int maxNewTokens,
        String reward,
        List<String> rewardCommand,
        Sampling sampling,
        Optional<EpisodeSettings> episodes) {
    private static final String FILE = "sample.json";
    private static final String MODEL = "model";
    private static final String BASE = "base";
    private static final String TOKENIZER = "tokenizer";
    private static final String PROMPTS = "prompts";
    private static final String REWARD = "reward";
    private static final String REWARD_NAME = "the reward";
    private static final String ENVIRONMENT = "environment";
    private static final String SAMPLING = "sampling";
    private static final String DIGESTS = "digests";
    private static final String PROMPT_BYTES = "prompt_bytes";

    /**
     * Records the settings, and checks them when resuming, so that one file never mixes the answers of different
     * models, prompts or options. An edited reward program only causes a warning, because a repair must not cost the
     * answers so far.
     *
     * @return the warnings
     */
    List<String> recordOrCheck(Path out) throws IOException {
        ContentDigests digests = new ContentDigests();
        ObjectNode settings = toJson(digests);
        Path file = out.resolve(FILE);
        List<String> warnings = new ArrayList<>();
        if (Files.exists(file) && out.resolve(SampledAnswers.ALL).toFile().length() > 0) {
            JsonNode saved = JSON.readTree(Files.readAllBytes(file));
            List<String> changed = ResumeChanges.ofSettings(options(saved), options(settings));
            if (!changed.isEmpty()) {
                throw refusal(out, "that were generated with other options (" + String.join("; ", changed) + ")");
            }
            if (!saved.path(ENVIRONMENT).equals(settings.path(ENVIRONMENT))) {
                warnings.add("the episodes in " + out + " were played against "
                        + saved.path(ENVIRONMENT).asText() + ". If "
                        + settings.path(ENVIRONMENT).asText() + " is another environment, choose another folder");
            }
            for (Finding finding : changedInputs(saved, settings, digests)) {
                if (finding.verdict() == Verdict.EDITED && finding.name().equals(REWARD_NAME)) {
                    warnings.add(finding.describe() + ". The answers in " + out
                            + " keep their scores. To score them all again, choose another folder");
                    // The warning stays true for as long as the folder has those answers.
                    settings.withObject("/" + DIGESTS)
                            .set(REWARD, saved.path(DIGESTS).path(REWARD));
                } else if (finding.verdict() == Verdict.MOVED) {
                    warnings.add(finding.describe());
                } else {
                    throw refusal(out, "for other inputs (" + finding.describe() + ")");
                }
            }
        }
        Files.createDirectories(out);
        new AtomicPublish(new DirectoryStore(out)).fileIfChanged("", FILE, JSON.writeValueAsBytes(settings));
        return warnings;
    }

    private static CommandFailure refusal(Path out, String difference) {
        return new CommandFailure(
                CommandFailure.USAGE,
                out + " has answers " + difference + ": use the same options to resume, or choose another folder");
    }

    private ObjectNode toJson(ContentDigests digests) throws IOException {
        ObjectNode settings = JSON.createObjectNode().put(MODEL, location(model.path()));
        if (model.base() != null) {
            settings.put(BASE, location(model.base()));
        }
        settings.put(PROMPTS, location(prompts));
        settings.put("completions", completions).put("max_new_tokens", maxNewTokens);
        settings.put(REWARD, rewardCommand.isEmpty() ? reward : String.join(" ", rewardCommand));
        settings.put(SAMPLING, StoredSampling.write(sampling));
        columns.forEach((role, column) -> settings.put(role.name().toLowerCase(Locale.ROOT) + "_column", column));
        episodes.ifPresent(given -> given.options()
                .forEach(settings.put(ENVIRONMENT, given.environment().url())::put));
        settings.put(PROMPT_BYTES, Files.size(prompts));
        ObjectNode known = settings.putObject(DIGESTS);
        digests.model(location(model.path()), model.base()).ifPresent(digest -> known.put(MODEL, digest));
        tokenizer().flatMap(digests::chatTokenizer).ifPresent(digest -> known.put(TOKENIZER, digest));
        digests.dataFiles(location(prompts)).ifPresent(digest -> known.put(PROMPTS, digest));
        digests.program(withAbsolutePaths(rewardCommand)).digest().ifPresent(digest -> known.put(REWARD, digest));
        return settings;
    }

    private Optional<String> tokenizer() {
        return Optional.ofNullable(model.tokenizer())
                .map(SampleSettings::location)
                .or(() -> ContentDigests.tokenizerOf(location(model.path())))
                .or(() -> Optional.ofNullable(model.base()).map(SampleSettings::location));
    }

    /** The settings that are compared as they are. */
    private static Map<String, String> options(JsonNode settings) {
        Map<String, String> options =
                StoredSampling.read(settings.path(SAMPLING).asText());
        settings.properties()
                .forEach(field -> options.put(field.getKey(), field.getValue().asText()));
        options.keySet().removeAll(Set.of(SAMPLING, MODEL, BASE, PROMPTS, REWARD, ENVIRONMENT, DIGESTS, PROMPT_BYTES));
        return options;
    }

    private List<Finding> changedInputs(JsonNode saved, JsonNode current, ContentDigests digests) {
        ResumeChanges changes = new ResumeChanges();
        changes.compare(
                "the model", version(saved, MODEL), location(model.path()), path -> digests.model(path, model.base()));
        if (!saved.path(DIGESTS).has(MODEL)) {
            changes.compare("--base", version(saved, BASE), current.path(BASE).asText(), digests::weights);
        }
        Version savedTokenizer = version(saved, TOKENIZER);
        Finding tokenizer =
                InputRule.compare("the tokenizer or chat template", savedTokenizer, version(current, TOKENIZER), true);
        if (tokenizer.verdict() != Verdict.SAME
                && !savedTokenizer.digest().equals(tokenizer().flatMap(digests::earlierChatTokenizer))) {
            changes.add(tokenizer);
        }
        Version savedPrompts = version(saved, PROMPTS);
        if (!hasOnlyGrown(savedPrompts, saved.path(PROMPT_BYTES).asLong(Long.MAX_VALUE))) {
            changes.compare("--prompts", savedPrompts, location(prompts), digests::dataFiles);
        }
        changes.add(InputRule.compare(REWARD_NAME, rewardVersion(saved), rewardVersion(current), true));
        return changes.inputs();
    }

    /** Appended prompts leave the answers so far valid. */
    private boolean hasOnlyGrown(Version saved, long savedBytes) {
        return savedBytes < prompts.toFile().length()
                && saved.digest().isPresent()
                && saved.digest().equals(ContentDigests.beginning(location(prompts), savedBytes));
    }

    private static Version rewardVersion(JsonNode settings) {
        Version stored = version(settings, REWARD);
        return new Version(
                ContentDigests.programLocation(
                        withAbsolutePaths(List.of(stored.location().split(" ", -1)))),
                stored.digest());
    }

    private static List<String> withAbsolutePaths(List<String> command) {
        return command.stream()
                .map(word ->
                        CommandWords.file(word, Path.of("")).map(Path::toString).orElse(word))
                .toList();
    }

    private static Version version(JsonNode settings, String input) {
        return new Version(
                settings.path(input).asText(),
                Optional.ofNullable(settings.path(DIGESTS).path(input).textValue()));
    }

    private static String location(Path path) {
        return path.toAbsolutePath().normalize().toString();
    }
}
