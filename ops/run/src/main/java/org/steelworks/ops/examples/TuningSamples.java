package org.steelworks.ops.examples;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Locale;

/** Generates a sample of each of Steel-LLM's SFT and DPO sets, in its raw format, about the synthetic world. */
final class TuningSamples {
    private static final int RECORDS_PER_FILE = 200;

    private final Passages passages;
    private final QuestionGenerator questions;
    private final CounterRandom random;

    /** @param questions has generated the benchmarks, so that the samples exclude their questions */
    TuningSamples(World world, QuestionGenerator questions, long seed) {
        this.passages = new Passages(world);
        this.questions = questions;
        this.random = new CounterRandom(seed, "tuning samples");
    }

    void write(CorpusFolder folder) throws IOException {
        SampleFiles files = new SampleFiles(folder, RECORDS_PER_FILE);
        files.lines("raw/infinity-instruct/train.jsonl", row -> conversation(row.put("langdetect", "zh-cn")));
        files.lines("raw/wanjuan-exam/part-003756-a894b46e.jsonl", this::exam);
        files.array("raw/ruozhiba/ruozhiba_qa.json", row -> instruction(row, "instruction", "output"));
        files.lines(
                "raw/code-feedback/Code-Feedback.jsonl",
                row -> messages(row, "messages", "Write a program about words.", passages.program(random)));
        files.array("raw/openhermes/openhermes2_5.json", this::conversation);
        files.table("raw/webinstruct/train-00000-of-00001.parquet", row -> instruction(row, "question", "answer"));
        files.lines("raw/openbookqa/main/train.jsonl", row -> labelledChoice(row, "question_stem"));
        files.lines("raw/arc/ARC-Easy/train.jsonl", row -> labelledChoice(row, "question"));
        files.lines("raw/logiqa/train.txt", this::logiQa);
        files.table("raw/ultrafeedback-zh/ultrafeedback_zh_binarized_lowest.parquet", this::chinesePair);
        files.lines("raw/ultrafeedback-en/train.jsonl", this::englishPair);
    }

    private void conversation(ObjectNode row) {
        ArrayNode turns = row.putArray("conversations");
        passages.dialogue(random).forEach(turn -> SampleFiles.addTurns(turns, turn, "gpt"));
    }

    private void exam(ObjectNode row) {
        ExamItem item = questions.exercise(random);
        row.put("q_type", "单选题").put("q_main", item.question());
        for (int i = 0; i < item.options().size(); i++) {
            row.put(
                    "option_" + ExamItem.letter(i).toLowerCase(Locale.ROOT),
                    item.options().get(i));
        }
        // Only a question without an explanation is converted with the prompt that the benchmarks use.
        row.put("std_ans", item.letter()).put("answer_detail", random.chance(50) ? item.explanation() : "");
    }

    private void instruction(ObjectNode row, String questionKey, String answerKey) {
        ExamItem item = questions.exercise(random);
        row.put(questionKey, item.chatPrompt()).put(answerKey, item.chatAnswer(item.answer()));
    }

    private void labelledChoice(ObjectNode row, String questionKey) {
        ExamItem item = questions.englishExercise(random);
        ObjectNode choices = row.put(questionKey, item.question()).putObject("choices");
        for (int i = 0; i < item.options().size(); i++) {
            choices.withArray("text").add(item.options().get(i));
            choices.withArray("label").add(ExamItem.letter(i));
        }
        row.put("answerKey", item.letter());
    }

    private void logiQa(ObjectNode row) {
        ExamItem item = questions.englishExercise(random);
        row.put("answer", item.answer()).put("text", item.explanation()).put("question", item.question());
        item.options().forEach(row.putArray("options")::add);
    }

    private void chinesePair(ObjectNode row) {
        ExamItem item = questions.exercise(random);
        row.put("instruction", item.chatPrompt())
                .put("chosen_response", item.chatAnswer(item.answer()))
                .put("rejected_response", item.chatAnswer(item.wrongOption(random)));
    }

    private void englishPair(ObjectNode row) {
        ExamItem item = questions.englishExercise(random);
        row.put("prompt", item.englishPrompt());
        messages(row, "chosen", item.englishPrompt(), item.letter());
        messages(row, "rejected", item.englishPrompt(), ExamItem.letter(item.wrongOption(random)));
    }

    private static void messages(ObjectNode row, String key, String question, String answer) {
        ArrayNode messages = row.putArray(key);
        messages.addObject().put("role", "user").put("content", question);
        messages.addObject().put("role", "assistant").put("content", answer);
    }
}
