package org.steelworks.ops.workflow.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether a server runs the model, and names the likely causes if it does not. An answer is judged by its
 * regret: how much less likely the model finds the served tokens than its own choices.
 *
 * @param ownPenalty the repetition penalty that the model's exports have as their default
 */
record VerdictRule(List<Observation> observations, Rounding rounding, Server server, double ownPenalty) {
    /**
     * @param bits the server's bits for each weight, if they are known
     * @param hasSameId whether it shows the identifier of the model's weights, or another one. Empty if it shows none
     */
    record Server(OptionalDouble bits, boolean isOllama, Optional<Boolean> hasSameId) {}

    private static final List<Double> COMMON_PENALTIES = List.of(1.05, 1.1, 1.15, 1.2, 1.3, 1.5, 2.0);

    /** A penalty is the cause if it leaves at most this share of the regret. */
    private static final double EXPLAINED_SHARE = 0.3;

    /** One different answer may come from a close choice on a busy server. */
    private static final int MIN_SAMPLED_ANSWERS = 2;

    /** With this many equal tokens of plain text, the weights are not the cause. */
    private static final int CONVINCING_TOKENS = 48;

    /** With NaN for all logits, a server repeats one or two characters. */
    private static final int MAX_BROKEN_CHARACTERS = 2;

    private static final double BROKEN_REGRET = 3;

    /** Returns the failures first. */
    List<Finding> findings() {
        List<Finding> findings = new ArrayList<>();
        refusals(findings);
        prompts(findings);
        answers(findings);
        identifier(findings);
        wrappedTexts(findings);
        defaults(findings);
        calls(findings);
        findings.sort(Comparator.comparing(finding -> !finding.fails()));
        return findings;
    }

    private Stream<Observation> answered() {
        return observations.stream().filter(Observation::isAnswered);
    }

    private static String quoted(Observation seen) {
        return "For \"" + seen.probe().name() + "\", the server answered "
                + seen.served().answer().excerpt() + ", and the model "
                + seen.own().excerpt() + ".";
    }

    private void refusals(List<Finding> findings) {
        boolean noneAnswered = answered().findAny().isEmpty();
        // Servers may lack tools, plain texts or a long context, and still run the model.
        Predicate<Observation> isEssential =
                seen -> noneAnswered || seen.probe().isEssential();
        for (boolean fails : List.of(true, false)) {
            observations.stream()
                    .filter(seen -> !seen.isAnswered() && isEssential.test(seen) == fails)
                    .findFirst()
                    .ifPresent(seen -> findings.add(new Finding(
                            Finding.Cause.REFUSAL,
                            fails,
                            "The server refused \"" + seen.probe().name() + "\": "
                                    + seen.served().refusal().orElseThrow() + "."
                                    + (fails ? " Its log should say why." : " That request was not checked."))));
        }
    }

    private void prompts(List<Finding> findings) {
        List<Observation> chats = answered()
                .filter(seen -> seen.isChat() && !seen.probe().hasTools())
                .toList();
        List<Observation> judged = chats.isEmpty() ? answered().toList() : chats;
        List<Observation> different =
                judged.stream().filter(seen -> seen.prompt().differs()).toList();
        if (different.isEmpty()) {
            return;
        }
        // A count can match a mistake by chance, but not in every chat.
        Observation example = different.stream()
                .filter(seen -> seen.prompt() != different.get(0).prompt())
                .findFirst()
                .orElse(different.get(0));
        boolean agree = different.stream().allMatch(seen -> seen.prompt() == example.prompt());
        boolean always = judged.stream()
                .allMatch(seen -> seen.prompt().differs() || seen.prompt() == Observation.Prompt.UNKNOWN);
        Observation.Prompt prompt = agree && (always || example.prompt() == Observation.Prompt.OTHER_THINKING)
                ? example.prompt()
                : Observation.Prompt.OTHER;
        String detail = " In \"" + example.probe().name() + "\": "
                + (example.promptDetail().isEmpty() ? "its answer fits that prompt." : example.promptDetail());
        findings.add(
                switch (prompt) {
                    case EXTRA_BOS ->
                        new Finding(
                                Finding.Cause.BOS,
                                true,
                                "The server adds a BOS token too many, as with a double BOS." + detail
                                        + " Turn off its add_bos_token, or remove the token from its chat format.");
                    case MISSING_BOS ->
                        new Finding(
                                Finding.Cause.BOS,
                                true,
                                "The server leaves out the BOS token." + detail + " Turn on its add_bos_token.");
                    case OTHER_THINKING -> thinking(detail);
                    case OTHER, SAME, SAME_LENGTH, UNKNOWN -> template(detail);
                });
    }

    private Finding thinking(String detail) {
        return new Finding(
                Finding.Cause.THINKING,
                true,
                "The server uses another thinking mode than the model." + detail
                        + (server.isOllama()
                                ? " Ollama chooses the mode for some families itself: let each request set think or reasoning_effort, or use llama.cpp."
                                : " Export the model again, or set the mode with llama-server's --reasoning or with enable_thinking."));
    }

    private Finding template(String detail) {
        return new Finding(
                Finding.Cause.TEMPLATE,
                true,
                "The server builds another prompt, probably with another chat template or tokenizer." + detail
                        + (server.isOllama()
                                ? " Create the model from the export's Modelfile. If the export said that Ollama ignores the template, use llama.cpp."
                                : " Serve the export with its own template: llama-server needs --jinja, and no --chat-template."));
    }

    private void identifier(List<Finding> findings) {
        if (!server.hasSameId().orElse(true)
                && findings.stream().noneMatch(finding -> finding.cause() == Finding.Cause.WEIGHTS)) {
            findings.addFirst(
                    new Finding(
                            Finding.Cause.WEIGHTS,
                            true,
                            "The server shows the identifier of other weights. Let it load this model's export, or check the model that it has."));
        }
    }

    private void wrappedTexts(List<Finding> findings) {
        if (answered().anyMatch(Observation::isChat)
                && findings.stream().noneMatch(Finding::fails)
                && answered().anyMatch(seen -> !seen.isChat() && seen.prompt().differs())) {
            findings.add(new Finding(
                    Finding.Cause.TEMPLATE,
                    false,
                    (server.isOllama()
                                    ? "Ollama applies the chat template to plain texts too"
                                    : "The server builds another prompt for plain texts")
                            + ", so only the chats were checked."));
        }
    }

    /** The penalty of the served answers. Ollama has no field with which a request could turn off the model's own. */
    private double servedPenalty() {
        List<Trace.Choice> choices =
                textChoices(answered().filter(seen -> !seen.prompt().differs()).toList());
        return regret(choices, ownPenalty) < regret(choices, 1) ? ownPenalty : 1;
    }

    /** An answer to another prompt says nothing about the weights. */
    private void answers(List<Finding> findings) {
        boolean chatsDiffer = answered()
                .anyMatch(seen -> seen.isChat()
                        && !seen.probe().hasTools()
                        && seen.prompt().differs());
        List<Observation> comparable = answered()
                .filter(seen -> !seen.prompt().differs()
                        && !(chatsDiffer && seen.isChat() && seen.prompt() == Observation.Prompt.UNKNOWN))
                .toList();
        Optional<Observation> broken =
                answered().filter(this::isBroken).findFirst().or(this::mostlyBlank);
        if (broken.isPresent()) {
            findings.add(new Finding(
                    Finding.Cause.OVERFLOW,
                    true,
                    "The server seems to compute NaN, as when its weights or activations overflow f16. "
                            + quoted(broken.get()) + " Export the model again, as bf16 or with another quantization."));
            return;
        }
        List<Observation> texts =
                comparable.stream().filter(seen -> !seen.isChat()).toList();
        List<Observation> chats =
                comparable.stream().filter(Observation::isChat).toList();
        // A few wrong answers must not disappear among many right ones.
        Optional<List<Observation>> wrong = Stream.of(comparable, chats, texts)
                .filter(this::exceedsRounding)
                .findFirst();
        if (wrong.isPresent()) {
            // Another model often has another template too.
            findings.add(0, otherChoices(wrong.get(), texts, chats));
            return;
        }
        if (servedPenalty() != 1) {
            findings.add(new Finding(
                    Finding.Cause.SAMPLING,
                    false,
                    "The server applies the model's own repetition penalty of " + ownPenalty
                            + " to every request, so the answers were judged with it."));
        }
        stops(comparable, findings);
        quantization(comparable).ifPresent(findings::add);
    }

    private boolean isBroken(Observation seen) {
        Answer answer = seen.served().answer();
        List<Trace.Choice> choices = seen.trace().choices();
        return !answer.stopped()
                && (answer.reasoning() + answer.content())
                                .strip()
                                .codePoints()
                                .distinct()
                                .count()
                        <= MAX_BROKEN_CHARACTERS
                && !choices.isEmpty()
                && choices.get(0).kind() == Trace.Kind.TEXT
                && choices.get(0).regret() > Math.max(BROKEN_REGRET, rounding.largeShift());
    }

    /**
     * The repeated token may be white space or a special token, which leaves no text to follow. One such answer may
     * come from a close choice, or from a call that was cut off.
     */
    private Optional<Observation> mostlyBlank() {
        List<Observation> blank = answered()
                .filter(seen -> !seen.served().answer().stopped()
                        && isBlank(seen.served().answer())
                        && !isBlank(seen.own()))
                .toList();
        return blank.stream()
                .findFirst()
                .filter(seen -> 2L * blank.size() > answered().count());
    }

    private static boolean isBlank(Answer answer) {
        return (answer.reasoning() + answer.content()).isBlank()
                && answer.calls().isEmpty();
    }

    private static List<Trace.Choice> textChoices(List<Observation> group) {
        return group.stream()
                .flatMap(seen -> seen.trace().choices().stream())
                .filter(choice -> choice.kind() == Trace.Kind.TEXT)
                .toList();
    }

    private static double regret(List<Trace.Choice> choices, double penalty) {
        return choices.stream().mapToDouble(choice -> choice.regret(penalty)).sum();
    }

    private boolean exceedsRounding(List<Observation> group) {
        List<Trace.Choice> choices = textChoices(group);
        return regret(choices, servedPenalty()) > rounding.allowance(choices);
    }

    private Finding otherChoices(List<Observation> wrong, List<Observation> texts, List<Observation> chats) {
        List<Trace.Choice> choices = textChoices(wrong);
        Observation worst = wrong.stream()
                .max(Comparator.comparingDouble(seen -> seen.trace().regret()))
                .orElseThrow();
        double regret = regret(choices, servedPenalty());
        if (count(Observation.Setting.VARIES) >= MIN_SAMPLED_ANSWERS) {
            return new Finding(
                    Finding.Cause.SAMPLING,
                    true,
                    "The server samples although the requests have temperature 0, so equal requests got different answers. Remove the sampling settings that it enforces.");
        }
        double penalty = COMMON_PENALTIES.stream()
                .min(Comparator.comparingDouble(each -> regret(choices, each)))
                .orElseThrow();
        if (regret(choices, penalty) < EXPLAINED_SHARE * regret) {
            return new Finding(
                    Finding.Cause.SAMPLING,
                    true,
                    "The server's sampling defaults have a repetition penalty of about " + penalty
                            + ", which a request cannot turn off. " + quoted(worst)
                            + " Set the server's penalty to 1.");
        }
        if (!exceedsRounding(texts)
                && 2
                                * chats.stream()
                                        .filter(Observation::hasOnlyServedReasoning)
                                        .count()
                        > chats.size()) {
            return thinking(" " + quoted(worst));
        }
        List<Trace.Choice> plain = textChoices(texts);
        boolean promptIsUnknown = worst.prompt() != Observation.Prompt.SAME;
        if (plain.size() >= CONVINCING_TOKENS && regret(plain, 1) < Rounding.NEGLIGIBLE && promptIsUnknown) {
            return template(
                    " It continues plain texts as the model does, so other weights are less likely. " + quoted(worst));
        }
        return new Finding(
                Finding.Cause.WEIGHTS,
                true,
                String.format(
                        Locale.ROOT,
                        "The server runs other weights, or computes them with other layers. Its tokens lose %.1f in log-probability, and %s explains at most %.1f. %s"
                                + " Check that it has loaded this model's export, and that it meets what the export says about its version.",
                        regret,
                        server.bits().isPresent() ? "rounding" : "rounding to 4 bits",
                        rounding.allowance(choices),
                        quoted(worst)));
    }

    private void stops(List<Observation> comparable, List<Finding> findings) {
        double penalty = servedPenalty();
        Predicate<Trace.Choice> isWrong =
                choice -> choice.kind() != Trace.Kind.TEXT && choice.regret(penalty) > rounding.largeShift();
        // Servers differ in the tokens at which they end a plain text.
        boolean hasChats = observations.stream().anyMatch(Observation::isChat);
        List<Observation> judged =
                comparable.stream().filter(seen -> seen.isChat() == hasChats).toList();
        List<Trace.Choice> ends = judged.stream()
                .flatMap(seen -> seen.trace().choices().stream())
                .filter(choice -> choice.kind() != Trace.Kind.TEXT)
                .toList();
        boolean neverStops = ends.size() > 1
                && ends.stream().allMatch(choice -> choice.kind() == Trace.Kind.NO_STOP)
                && regret(ends, penalty) > rounding.allowance(ends);
        Optional<Observation> wrong = judged.stream()
                .filter(seen -> seen.trace().choices().stream()
                        .anyMatch(choice -> choice.kind() != Trace.Kind.TEXT && (neverStops || isWrong.test(choice))))
                .findFirst();
        if (wrong.isPresent() && regret(ends, penalty) > rounding.allowance(ends)) {
            boolean missed =
                    wrong.get().trace().choices().stream().anyMatch(choice -> choice.kind() == Trace.Kind.NO_STOP);
            findings.add(new Finding(
                    Finding.Cause.STOP,
                    true,
                    (missed
                                    ? "The server misses a stop: it continues after the model's end token. "
                                    : "The server stops before the model's end token. ")
                            + quoted(wrong.get()) + " Give the server the export's end tokens, and no other stop."));
        } else if (hasChats && !judged.isEmpty() && ends.isEmpty()) {
            findings.add(new Finding(
                    Finding.Cause.STOP,
                    false,
                    "No answer ended within its limit, so the end tokens were not checked."));
        }
    }

    private Optional<Finding> quantization(List<Observation> comparable) {
        List<Trace.Choice> choices = textChoices(comparable);
        double penalty = servedPenalty();
        OptionalDouble bits = server.bits();
        long changed =
                choices.stream().filter(choice -> choice.regret(penalty) > 0).count();
        if (changed == 0) {
            return Optional.empty();
        }
        String rounded = bits.isPresent() && bits.getAsDouble() < 15
                ? String.format(Locale.ROOT, "Quantization to %.1f bits for each weight", bits.getAsDouble())
                : bits.isPresent() ? "Rounding" : "Rounding or quantization";
        return Optional.of(new Finding(
                Finding.Cause.QUANTIZATION,
                false,
                String.format(
                        Locale.ROOT,
                        "%s changed %d of %d choices. The loss is %.4f in log-probability for each token.",
                        rounded,
                        changed,
                        choices.size(),
                        regret(choices, penalty) / choices.size())));
    }

    private long count(Observation.Setting setting) {
        return answered().filter(seen -> seen.sampling().contains(setting)).count();
    }

    private void defaults(List<Finding> findings) {
        if (findings.stream().anyMatch(finding -> finding.fails() && finding.cause() == Finding.Cause.SAMPLING)) {
            return;
        }
        if (count(Observation.Setting.DEFAULT_PENALTY) >= MIN_SAMPLED_ANSWERS) {
            findings.add(
                    new Finding(
                            Finding.Cause.SAMPLING,
                            true,
                            "The server's sampling defaults have a repetition penalty that the model lacks. It changed "
                                    + count(Observation.Setting.DEFAULT_PENALTY)
                                    + " answers with temperature 0. Remove it from the server's options, generation_config.json or Modelfile."));
        } else if (count(Observation.Setting.DEFAULT_TEMPERATURE) > 0) {
            findings.add(
                    new Finding(
                            Finding.Cause.SAMPLING,
                            false,
                            "The server samples if a request has no temperature, and the model's default is greedy. Send temperature 0 to get the checked answers."));
        }
    }

    private void calls(List<Finding> findings) {
        boolean failed = findings.stream().anyMatch(Finding::fails);
        answered()
                .filter(seen -> seen.probe().hasTools() && !failed)
                .filter(seen -> seen.prompt().differs()
                        || !seen.served().answer().calls().equals(seen.own().calls()))
                .findFirst()
                .ifPresent(seen -> findings.add(callFinding(seen)));
    }

    private Finding callFinding(Observation seen) {
        boolean sameCalls = seen.served().answer().calls().equals(seen.own().calls());
        if (seen.prompt().differs()) {
            return new Finding(
                    Finding.Cause.TOOLS,
                    !sameCalls,
                    "The server's template presents tools in another way. " + seen.promptDetail() + " " + quoted(seen));
        }
        return new Finding(
                Finding.Cause.TOOLS,
                false,
                (seen.served().answer().calls().isEmpty()
                                ? "The server returned no tool call where the model makes one. It may need an option to parse calls. "
                                : "The server returned another tool call, whose tokens cannot be followed. ")
                        + quoted(seen));
    }
}
