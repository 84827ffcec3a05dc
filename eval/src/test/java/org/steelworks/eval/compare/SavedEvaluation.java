package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.steelworks.eval.result.ResultFiles;

/** Builds minimal result files in the format of {@code steel eval}. */
final class SavedEvaluation {
    static final String TIME = "2026-01-02T03-04-05.000006";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path folder;
    private final ObjectNode results = JSON.createObjectNode();

    SavedEvaluation(Path folder, String arguments) throws IOException {
        this.folder = Files.createDirectories(folder);
        results.put("model_name", folder.getFileName().toString());
        results.putObject("config").put("model_args", arguments);
    }

    /**
     * Adds a task.
     *
     * @param verdicts one letter per question, also used as the question's text. Upper case means a correct answer.
     */
    SavedEvaluation task(String name, String settings, String verdicts) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (String letter : verdicts.split("")) {
            boolean correct = Character.isUpperCase(letter.charAt(0));
            String question = letter.toLowerCase(Locale.ROOT);
            lines.append(line(question, correct ? "A" : "B", settings, correct)).append('\n');
        }
        Files.writeString(samplesFile(name), lines);
        long correct = verdicts.chars().filter(Character::isUpperCase).count();
        results.withObject("/results/" + name).put("acc,none", correct / (double) verdicts.length());
        results.withObject("/configs").set(name, JSON.readTree(settings));
        results.withObject("/versions").put(name, 1.0);
        results.withObject("/n-samples/" + name).put("effective", verdicts.length());
        return this;
    }

    private static JsonNode line(String question, String answer, String prompt, boolean correct) {
        ObjectNode sampleJson = JSON.createObjectNode();
        sampleJson.put("doc_id", 0).put("doc_hash", "hash of " + question).put("prompt_hash", prompt + question);
        sampleJson
                .putObject("doc")
                .put("Question", "问题 " + question)
                .put("A", "是")
                .put("B", "否")
                .put("C", "<b>")
                .put("D", "")
                .put("Answer", "A");
        sampleJson.put("target", "A").putArray("resps").addArray().add("我选 " + answer + "。");
        return sampleJson.put("prediction", answer).put("rule", "only letter").put("acc", correct ? 1.0 : 0.0);
    }

    SavedEvaluation group(String name, double score, String... members) {
        results.withObject("/results/" + name).put("acc,none", score);
        results.withObject("/versions").put(name, "1.0");
        for (String member : members) {
            results.withObject("/group_subtasks").withArray(name).add(member);
        }
        return this;
    }

    Path samplesFile(String task) {
        return folder.resolve("samples_" + task + "_" + TIME + ".jsonl");
    }

    ResultFiles save() throws IOException {
        Files.writeString(folder.resolve("results_" + TIME + ".json"), results.toPrettyString());
        return ResultFiles.newest(folder);
    }
}
