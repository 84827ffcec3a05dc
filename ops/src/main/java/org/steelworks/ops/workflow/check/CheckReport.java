package org.steelworks.ops.workflow.check;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ToolCall;

/** The result of a {@link ServerCheck}, as text and as JSON. */
public final class CheckReport {
    private final String model;
    private final ModelServer server;
    private final VerdictRule.Server facts;
    private final List<Observation> observations;
    private final List<Finding> findings;

    CheckReport(
            String model,
            ModelServer server,
            VerdictRule.Server facts,
            List<Observation> observations,
            List<Finding> findings) {
        this.model = model;
        this.server = server;
        this.facts = facts;
        this.observations = observations;
        this.findings = findings;
    }

    /** Whether the server runs the model. */
    public boolean passes() {
        return findings.stream().noneMatch(Finding::fails);
    }

    /** The lines for a terminal. Text from the server has its control characters escaped. */
    public List<String> lines() {
        List<String> lines =
                new ArrayList<>(List.of("Server: " + server.address() + ", model " + Excerpt.of(server.name()), ""));
        observations.stream()
                .filter(seen -> seen.probe().row().isEmpty())
                .forEach(seen -> lines.add(
                        String.format(Locale.ROOT, "  %-18s %s", seen.probe().name(), summary(seen))));
        List<Observation> rows = rows();
        if (!rows.isEmpty()) {
            lines.add("");
            lines.add(String.format(
                    Locale.ROOT,
                    "Exact matches in %d rows: %d with the model, and %d from the server. Equal answers: %d.",
                    rows.size(),
                    matches(Observation::own),
                    matches(seen -> seen.served().answer()),
                    equalAnswers()));
        }
        lines.add("");
        findings.forEach(finding -> lines.add((finding.fails() ? "Likely cause: " : "Note: ") + finding.text()));
        lines.add(verdict());
        return lines;
    }

    private String verdict() {
        if (!passes()) {
            return "The server does not run " + model + ".";
        }
        return "The server runs " + model
                + (facts.hasSameId().isPresent()
                        ? ". It shows the identifier of these weights."
                        : ", or a model that these answers cannot tell apart from it, such as one that was trained a little more or less. It shows no identifier of its weights.");
    }

    private static String summary(Observation seen) {
        if (!seen.isAnswered()) {
            return "refused";
        }
        Trace trace = seen.trace();
        List<ToolCall> calls = seen.served().answer().calls();
        String agreement = calls.isEmpty()
                ? (trace.choices().size() - trace.changed()) + " of "
                        + trace.choices().size() + " tokens agree"
                : calls.equals(seen.own().calls()) ? "the same call" : "another call";
        return agreement + (seen.prompt().differs() ? ", another prompt" : "");
    }

    private List<Observation> rows() {
        return observations.stream()
                .filter(seen -> seen.probe().row().isPresent())
                .toList();
    }

    private long matches(Function<Observation, Answer> answer) {
        return rows().stream().filter(seen -> isMatch(seen, answer.apply(seen))).count();
    }

    private long equalAnswers() {
        return rows().stream()
                .filter(seen -> seen.isAnswered()
                        && finalText(seen.own()).equals(finalText(seen.served().answer())))
                .count();
    }

    private static boolean isMatch(Observation seen, Answer answer) {
        CustomExamples.Question row = seen.probe().row().orElseThrow();
        return row.accepted().accepts(finalText(answer)) || new ExactMatch().score(row.row(), finalText(answer)) > 0;
    }

    /** Calls are compared in the form that references have. */
    private static String finalText(Answer answer) {
        return new ChatMessage("assistant", FinalAnswer.of(answer.content()).strip(), answer.calls()).text();
    }

    public ObjectNode json() {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("passed", passes())
                .put("model", model)
                .put("server", server.address())
                .put("served_model", server.name());
        facts.bits().ifPresent(value -> json.put("bits_per_weight", value));
        facts.hasSameId().ifPresent(isSame -> json.put("same_weights_id", isSame));
        ArrayNode causes = json.putArray("causes");
        ArrayNode notes = json.putArray("notes");
        findings.forEach(finding -> (finding.fails() ? causes : notes)
                .addObject()
                .put("cause", finding.cause().key())
                .put("text", finding.text()));
        if (!rows().isEmpty()) {
            json.putObject("data")
                    .put("rows", rows().size())
                    .put("model_acc", (double) matches(Observation::own) / rows().size())
                    .put("server_acc", (double) matches(seen -> seen.served().answer()) / rows().size())
                    .put("equal_answers", equalAnswers());
        }
        ArrayNode requests = json.putArray("requests");
        observations.forEach(seen -> put(seen, requests.addObject()));
        return json;
    }

    private static void put(Observation seen, ObjectNode json) {
        json.put("name", seen.probe().name());
        put(seen.own(), json.putObject("model"));
        if (!seen.isAnswered()) {
            json.put("refusal", seen.served().refusal().orElseThrow());
            return;
        }
        put(seen.served().answer(), json.putObject("server"));
        json.put("prompt", seen.prompt().name().toLowerCase(Locale.ROOT))
                .put("model_prompt_tokens", seen.trace().prompt().size())
                .put("server_prompt_tokens", seen.served().promptTokens())
                .put("tokens", seen.trace().choices().size())
                .put("changed_tokens", seen.trace().changed())
                .put("logprob_loss", seen.trace().regret());
    }

    private static void put(Answer answer, ObjectNode json) {
        json.put("reasoning", answer.reasoning())
                .put("content", answer.content())
                .put("stopped", answer.stopped());
        ArrayNode calls = json.putArray("tool_calls");
        answer.calls()
                .forEach(call -> calls.addObject().put("name", call.name()).set("arguments", call.arguments()));
    }
}
