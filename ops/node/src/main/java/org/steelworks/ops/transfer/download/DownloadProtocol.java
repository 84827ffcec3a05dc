package org.steelworks.ops.transfer.download;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.core.job.JobMessage;
import org.steelworks.core.job.JobView;
import org.steelworks.core.tensor.DType;

/** Messages between the node that serves a download over HTTP and the {@link DownloadHost}. */
public final class DownloadProtocol {
    /** Bytes of each block of an archive except the last. Clients depend on this size. */
    public static final int BLOCK_BYTES = 512 << 10;

    private DownloadProtocol() {}

    /** The end of the note that names the step of an archive's model. Released hosts send it, so it must not change. */
    static String stepNote(long step) {
        return ": the model of step " + step;
    }

    /**
     * Whether an archive has the model of a step. An earlier host ignores {@link Open#step} and opens the newest
     * checkpoint. Only a note of its answer says which one that is.
     */
    public static boolean hasModelOfStep(Opened archive, long step) {
        return archive.notes().stream().anyMatch(note -> note.endsWith(stepNote(step)));
    }

    /**
     * The choices of a download that an earlier host ignores.
     *
     * @param best whether to take the checkpoint with the best validation
     * @param adapter whether to take only the adapter of a LoRA run
     * @param gguf null for safetensors
     * @param allowsDoubtful whether weights that may be wrong are served too
     */
    public record Form(boolean best, boolean adapter, Gguf gguf, boolean allowsDoubtful) {
        public static final Form DEFAULT = new Form(false, false, null, false);

        /** Whether it asks for anything but the newest model as safetensors. */
        public boolean hasChoices() {
            return best || adapter || gguf != null;
        }
    }

    /** @param file the name of the GGUF file, which its Modelfile repeats */
    public record Gguf(GgufType type, String file) {}

    /** A request to the host. */
    public sealed interface Command extends JobMessage {}

    /**
     * Opens the archive of a job.
     *
     * @param name the model card's title
     * @param version the archive version of a download to resume, or null for the newest
     * @param step the step of a training job's checkpoint, or null for the newest
     * @param form an earlier node sends none
     */
    public record Open(
            JobView job, String name, DType dtype, String version, Long step, Form form, ActorRef<Answer> replyTo)
            implements Command {
        public Open {
            form = form == null ? Form.DEFAULT : form;
        }
    }

    /** Reads the block that starts at {@code offset} of an open archive. */
    public record Read(String version, long offset, ActorRef<Answer> replyTo) implements Command {}

    /** A reply from the host. */
    public sealed interface Answer extends JobMessage {}

    /**
     * An open archive.
     *
     * @param version identifies the content: archives with the same version are byte-identical on every node
     * @param notes messages for the user
     * @param followsForm false from an earlier host, which ignores {@link Open#form}
     */
    public record Opened(String version, long bytes, List<String> notes, boolean followsForm) implements Answer {}

    /** The archive is not open yet; the same request has to be sent again. */
    public record Pending(String reason) implements Answer {}

    /** @param checksum XXH3-128 of the bytes, in hexadecimal */
    @SuppressWarnings("ArrayRecordComponent")
    public record Block(byte[] bytes, String checksum) implements Answer {}

    /** A failed request, with its cause and a remedy. */
    public record Refused(Cause cause, String reason, String hint) implements Answer {}

    /** Kinds of refusals. */
    public enum Cause {
        /** The job has no checkpoint or results yet. */
        NOTHING_YET,
        /** The files are damaged, linked, outside the job's folder or doubtful. */
        UNREADABLE,
        /** The requested version is no longer available. */
        CHANGED
    }
}
