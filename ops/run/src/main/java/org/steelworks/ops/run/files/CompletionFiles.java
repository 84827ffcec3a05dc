package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.Transcript;

/**
 * Writes the completions that a run's model generates to one {@code completions-STEP.jsonl} per step. Each line is one
 * completion, in sample order, whichever worker generated it. A file is written when the step's last prompt arrives.
 * The files are only for inspection, so a write error does not block the run. Not thread-safe.
 */
final class CompletionFiles {
    /** The maximum total size of the files in bytes. See {@link CompletionRetention}. */
    static final long MAX_BYTES = 512L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(CompletionFiles.class);
    private static final Pattern NAME = Pattern.compile("completions-([0-9]{1,18})\\.jsonl");
    /** The maximum number of steps with completions in flight. Workers are never further apart than this. */
    private static final int MAX_PENDING_STEPS = 3;

    private final Path dir;
    private final int promptsPerStep;
    private final long maxBytes;
    private final NavigableMap<Long, NavigableMap<Long, AnsweredPrompt>> pending = new TreeMap<>();
    private boolean writeFailing;

    /**
     * @param dir the run folder
     * @param promptsPerStep the number of prompts per step
     */
    CompletionFiles(Path dir, int promptsPerStep) {
        this(dir, promptsPerStep, MAX_BYTES);
    }

    CompletionFiles(Path dir, int promptsPerStep, long maxBytes) {
        this.dir = dir;
        this.promptsPerStep = promptsPerStep;
        this.maxBytes = maxBytes;
    }

    /** Name of a step's file. */
    static String name(long step) {
        return "completions-" + step + ".jsonl";
    }

    /** Returns the size in bytes of each step's file. */
    static NavigableMap<Long, Long> steps(Path dir) throws IOException {
        NavigableMap<Long, Long> steps = new TreeMap<>();
        for (Path file : Disk.list(dir)) {
            Matcher name = NAME.matcher(file.getFileName().toString());
            if (name.matches()) {
                steps.put(Long.parseLong(name.group(1)), Files.size(file));
            }
        }
        return steps;
    }

    /** Adds a prompt with its completions. Duplicates are allowed. */
    void add(AnsweredPrompt prompt) {
        NavigableMap<Long, AnsweredPrompt> step = pending.computeIfAbsent(prompt.step(), number -> new TreeMap<>());
        step.put(prompt.sample(), prompt);
        if (step.size() == promptsPerStep) {
            write(prompt.step());
        }
        while (pending.size() > MAX_PENDING_STEPS) {
            // some of the oldest step's prompts were lost in transit
            write(pending.firstKey());
        }
    }

    private void write(long step) {
        StringBuilder lines = new StringBuilder();
        pending.remove(step).values().forEach(prompt -> lines(prompt, lines));
        try {
            DirectoryStore store = new DirectoryStore(dir);
            new AtomicPublish(store).file("", name(step), lines.toString().getBytes(StandardCharsets.UTF_8));
            for (long dropped : CompletionRetention.stepsToDelete(steps(dir), maxBytes)) {
                store.delete(name(dropped));
            }
            writeFailing = false;
        } catch (IOException e) {
            if (!writeFailing) {
                writeFailing = true;
                LOG.warn("the answers of step {} are not kept: {}", step, e.toString());
            }
        }
    }

    private static void lines(AnsweredPrompt prompt, StringBuilder lines) {
        for (int i = 0; i < prompt.answers().size(); i++) {
            AnsweredPrompt.Scored answer = prompt.answers().get(i);
            ObjectNode line = JsonNodeFactory.instance.objectNode();
            line.put("step", prompt.step()).put("sample", prompt.sample()).put("answer", i);
            line.put("prompt", prompt.prompt()).put("completion", answer.text());
            line.put("verdict", answer.verdict().key());
            line.put("reward", answer.reward()).put("advantage", answer.advantage());
            line.put("tokens", answer.tokens()).put("cut_off", answer.cutOff());
            if (!prompt.reference().isEmpty()) {
                line.put("reference", prompt.reference());
            }
            for (int part = 0;
                    part < Math.min(answer.parts().size(), prompt.rewardNames().size());
                    part++) {
                line.withObjectProperty("rewards")
                        .put(prompt.rewardNames().get(part), answer.parts().get(part));
            }
            addTranscript(answer.transcript(), line);
            lines.append(line).append('\n');
        }
    }

    private static void addTranscript(Transcript transcript, ObjectNode line) {
        for (Transcript.Message message : transcript.messages()) {
            ObjectNode entry = line.withArrayProperty("transcript").addObject().put("role", message.role());
            if (!message.tool().isEmpty()) {
                entry.put("tool", message.tool());
            }
            entry.put("text", message.text());
        }
        if (transcript.omitted() > 0) {
            line.put("omitted_messages", transcript.omitted());
        }
    }

    /**
     * Writes the incomplete steps.
     *
     * @param lastStep the run's last recorded step; later steps are discarded, because they will be generated again
     */
    void close(long lastStep) {
        List.copyOf(pending.headMap(lastStep, true).keySet()).forEach(this::write);
        pending.clear();
    }
}
