package org.steelworks.ops.admin.backup;

import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.UploadId;

/**
 * Decides which symbolic links a backup follows. A link's owner says nothing, because jobs run as the node's user. Its
 * place says who can have made it:
 *
 * <ul>
 *   <li>Only the operator writes directly into the node's folder. In the folder of jobs, the node alone chooses the names
 *       of runs, of a pipeline's stages, and of the folders of uploads. Links with those names are followed.
 *   <li>A submitter chooses a {@code --dir} and the content of an upload. A job's programs may write into its folder,
 *       and an evaluation links the model that its recipe names. Those links are never followed.
 *   <li>A link {@code checkpoints}, or one to a single checkpoint, may come from either. It is followed, but only the
 *       checkpoints of that run are taken from its target.
 * </ul>
 *
 * All paths are {@linkplain BackupLayout names of entries}.
 *
 * @param assigned the folders of jobs whose names the node chose
 * @param chosen the folders that were given with {@code --dir}
 */
record LinkRule(Path state, Path jobs, Set<Path> assigned, Set<Path> chosen) {
    /** Matches the folders of deleted jobs too, and those of a node that has no witness yet. */
    private static final Pattern JOB_ID = Pattern.compile("[a-z]+-[0-9]{4,}");

    private static final Pattern CHECKPOINT = Pattern.compile("step-[0-9]{8}(\\.doubtful(-[0-9]+)?)?");

    /** A resume or an export needs these parts of a run's folder. */
    private static final Set<String> PARTS_OF_A_RUN = Set.of(
            RunInputCopies.INITIAL_MODEL_FOLDER,
            RunInputCopies.CONFIG,
            RunInputCopies.TOKENIZER,
            RunInputCopies.TEACHERS,
            TuningRun.FOLDER,
            ReplyFiles.FOLDER,
            RunFolder.RECIPE,
            StepLedgerFile.FILE);

    enum Action {
        FOLLOW,
        /** The link stands for a run's folder of checkpoints. */
        TAKE_CHECKPOINTS,
        /** The link stands for one checkpoint. */
        TAKE_CHECKPOINT,
        /** The link is not followed, although a job needs what it stands for. */
        MISS,
        SKIP
    }

    Action decide(Path link) {
        Path parent = parentOf(link);
        String name = link.getFileName().toString();
        if (jobs.startsWith(link) || assigned.contains(link)) {
            return Action.FOLLOW;
        } else if (chosen.contains(link)) {
            return Action.SKIP;
        } else if (link.startsWith(uploads())) {
            return inUploads(link);
        } else if (parent.equals(jobs)
                && (name.equals(FactFolder.NAME) || JOB_ID.matcher(name).matches())) {
            return Action.FOLLOW;
        } else if (parent.equals(state) || link.getNameCount() == 1) {
            return Action.FOLLOW;
        }
        for (Path folder = parent; !folder.toString().isEmpty(); folder = parentOf(folder)) {
            if (assigned.contains(folder)
                    || chosen.contains(folder)
                    || parentOf(folder).equals(jobs)) {
                return inRun(folder.relativize(link));
            }
        }
        return Action.SKIP;
    }

    private Action inUploads(Path link) {
        return switch (link.getNameCount() - uploads().getNameCount()) {
            case 0 -> Action.FOLLOW;
            case 1 -> link.getFileName().toString().matches(UploadId.NAMESPACE_PATTERN) ? Action.FOLLOW : Action.SKIP;
            case 2 -> UploadId.isId(link.getFileName().toString()) ? Action.MISS : Action.SKIP;
            default -> Action.SKIP;
        };
    }

    private static Action inRun(Path link) {
        if (!link.startsWith(CheckpointLocation.FOLDER)) {
            return PARTS_OF_A_RUN.contains(link.getName(0).toString()) ? Action.MISS : Action.SKIP;
        } else if (link.getNameCount() == 1) {
            return Action.TAKE_CHECKPOINTS;
        } else if (!isCheckpoint(link.subpath(0, 2))) {
            return Action.SKIP;
        }
        return link.getNameCount() == 2 ? Action.TAKE_CHECKPOINT : Action.MISS;
    }

    /** Whether an entry is among the files of an upload, whose names the submitter chose. */
    boolean isUploaded(Path name) {
        return name.startsWith(uploads()) && name.getNameCount() > uploads().getNameCount() + 2;
    }

    private Path uploads() {
        return jobs.resolve(UploadId.FOLDER);
    }

    static boolean isCheckpoint(Path name) {
        return parentOf(name).endsWith(CheckpointLocation.FOLDER)
                && CHECKPOINT.matcher(name.getFileName().toString()).matches();
    }

    /** The parent of a single name is the empty path. */
    static Path parentOf(Path name) {
        return Objects.requireNonNullElse(name.getParent(), Path.of(""));
    }
}
