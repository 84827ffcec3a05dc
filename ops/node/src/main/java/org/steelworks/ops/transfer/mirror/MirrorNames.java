package org.steelworks.ops.transfer.mirror;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.ops.platform.version.BuildsFile;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FirstArithmetic;
import org.steelworks.ops.run.start.RunLicence;

/**
 * The allowlist of run folder files that are mirrored besides checkpoints. Nothing else is uploaded or restored,
 * because the folder may also contain a node's access tokens and keys.
 */
final class MirrorNames {
    static final String LEDGER = StepLedgerFile.FILE;
    private static final String EVENTS = "events.jsonl";
    private static final String SCORES = "scores.jsonl";

    /**
     * The append-only logs. The ledger's length is read last, because resuming tolerates a ledger that is ahead of the
     * metrics.
     */
    static final List<String> LOGS = List.of(EVENTS, "metrics.jsonl", LEDGER);

    /** The files that advance with the run's steps, with the ledger last. */
    static final List<String> RECORDS = Stream.concat(
                    Stream.of(RunDataFile.FILE, ShardIntegrityTracker.FILE, AuditFile.FILE), LOGS.stream())
            .toList();

    /** Files that may be replaced at any time. Forks of earlier releases have {@code model.json}. */
    static final List<String> MUTABLE_FILES = List.of(
            RunFolder.RECIPE,
            RunDataFile.FILE,
            ShardIntegrityTracker.FILE,
            AuditFile.FILE,
            RunInputCopies.CONFIG,
            InitialModelOrigin.FILE,
            FirstArithmetic.FILE,
            BuildsFile.FILE,
            "model.json",
            SCORES);

    /** Folders that do not change while the run trains. */
    static final List<String> FOLDERS = List.of(
            RunInputCopies.INITIAL_MODEL_FOLDER,
            RunInputCopies.TOKENIZER,
            TuningRun.FOLDER,
            RunLicence.FOLDER,
            RunInputCopies.TEACHERS);

    private MirrorNames() {}

    /** Returns all mirrored top-level names, with the ledger last. */
    static List<String> topLevel() {
        return Stream.of(FOLDERS, List.of(ReplyFiles.FOLDER), MUTABLE_FILES, LOGS)
                .flatMap(List::stream)
                .toList();
    }

    static boolean isInSubfolder(String name) {
        return name.contains("/");
    }

    static boolean isAllowed(String name) {
        if (!isInSubfolder(name)) {
            return LOGS.contains(name) || MUTABLE_FILES.contains(name);
        }
        if (ReplyFiles.isFile(name)) {
            return true;
        }
        List<String> parts = List.of(name.split("/", -1));
        return FOLDERS.contains(parts.get(0))
                && parts.stream().noneMatch(Set.of("", ".", "..")::contains)
                && name.chars().noneMatch(Character::isISOControl);
    }

    /** Whether a run can resume without the file. */
    static boolean isOptional(String name) {
        return name.equals(EVENTS) || name.equals(SCORES) || name.equals(BuildsFile.FILE);
    }
}
