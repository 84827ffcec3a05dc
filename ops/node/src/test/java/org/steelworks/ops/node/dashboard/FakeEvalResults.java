package org.steelworks.ops.node.dashboard;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes fake evaluation results for two subjects in the format of {@code steel eval}. */
public final class FakeEvalResults {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String TIME = "2026-01-02T03-04-05.000006";

    private FakeEvalResults() {}

    /**
     * Writes the result files.
     *
     * @param fewShot the number of few-shot examples to record
     * @param arts one character per question of the first subject, with {@code +} for a correct answer
     * @param law the same for the second subject
     */
    public static void write(Path folder, String model, int fewShot, String arts, String law) throws IOException {
        Files.createDirectories(folder);
        ObjectNode results = JSON.createObjectNode().put("model_name", model);
        results.putObject("config").put("model_args", "device=cpu,pretrained=" + model);
        writeSubject(folder, results, "exam_arts", fewShot, arts);
        writeSubject(folder, results, "exam_law", fewShot, law);
        results.withObject("/results/exam").put("acc,none", 0.5);
        results.withObject("/group_subtasks").putArray("exam").add("exam_arts").add("exam_law");
        Files.writeString(folder.resolve("results_" + TIME + ".json"), results.toPrettyString());
    }

    private static void writeSubject(Path folder, ObjectNode results, String task, int fewShot, String verdicts)
            throws IOException {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < verdicts.length(); i++) {
            boolean correct = verdicts.charAt(i) == '+';
            ObjectNode line = JSON.createObjectNode().put("doc_id", i).put("doc_hash", task + i);
            line.putObject("doc")
                    .put("Question", "第 " + i + " 题：<script>alert(1)</script> & “水”的化学式？")
                    .put("A", "H2O")
                    .put("B", "CO2")
                    .put("C", "氧气")
                    .put("D", "<b>salt</b>")
                    .put("Answer", "A");
            line.put("target", "A").putArray("resps").addArray().add("I think so. ".repeat(correct ? 2 : 60));
            line.put("prediction", correct ? "A" : "D")
                    .put("rule", "only letter")
                    .put("acc", correct ? 1.0 : 0.0);
            lines.append(line).append('\n');
        }
        Files.writeString(folder.resolve("samples_" + task + "_" + TIME + ".jsonl"), lines);
        results.withObject("/results/" + task)
                .put("acc,none", verdicts.chars().filter(c -> c == '+').count() / (double) verdicts.length());
        results.withObject("/configs/" + task).put("num_fewshot", fewShot);
        results.withObject("/n-samples/" + task).put("effective", verdicts.length());
    }
}
