package org.steelworks.ops.run.replay;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.agrona.concurrent.UnsafeBuffer;
import org.steelworks.checkpoint.bucket.BucketGroupReader;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.io.Disk;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.state.StateSource;

/** Loads a run's initial state, or the state in one of its checkpoints, bucket by bucket. */
public final class RunStateSource implements StateSource {
    private final RunSetup setup;
    private final ParameterTable table;
    private String openFolder = "";
    private BucketGroupReader checkpoint;
    private ModelImport pretrainedModel;

    public RunStateSource(RunSetup setup) {
        this.setup = setup;
        this.table = ParameterTable.of(setup.model());
    }

    @Override
    public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
            throws IOException {
        switch (base.source()) {
            case CHECKPOINT -> readCheckpoint(base.checkpoint(), bucket, weights, firstMoment, secondMoment);
            case INITIAL -> readInitial(bucket, weights, firstMoment, secondMoment);
            case MEMBERS -> throw new IOException("bucket " + bucket.ordinal() + " has no source but the members");
        }
    }

    @Override
    public String initialWeightsId() throws IOException {
        StringBuilder description = new StringBuilder();
        description.append(setup.model()).append(' ').append(setup.init());
        if (setup.init().isEmpty()) {
            description.append(setup.train().seed());
        } else {
            for (Path file : Disk.list(Path.of(setup.init()))) {
                description
                        .append(' ')
                        .append(file.getFileName())
                        .append(' ')
                        .append(Files.size(file))
                        .append(' ');
                description.append(Files.getLastModifiedTime(file).toMillis());
            }
        }
        return UUID.nameUUIDFromBytes(description.toString().getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    @Override
    public StateSource frozenBaseSource() {
        return new RunStateSource(setup.withoutLora());
    }

    @Override
    public StateSource teacherSource() throws IOException {
        return setup.traits().hasTeacher()
                ? new RunStateSource(setup.withTeacherAsModel())
                : StateSource.super.teacherSource();
    }

    private void readCheckpoint(
            String folder, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
            throws IOException {
        if (!openFolder.equals(folder)) {
            closeCheckpoint();
            DirectoryStore store = new DirectoryStore(Path.of(setup.checkpoints()));
            checkpoint = CheckpointFolder.open(store, folder).reader();
            openFolder = folder;
        }
        if (firstMoment == null) {
            checkpoint.read(bucket.ordinal(), StatePart.WEIGHTS, weights);
        } else {
            checkpoint.read(bucket.ordinal(), weights, firstMoment, secondMoment);
        }
    }

    private void closeCheckpoint() throws IOException {
        if (checkpoint != null) {
            checkpoint.close();
            checkpoint = null;
            openFolder = "";
        }
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        openInitial();
        return pretrainedModel == null ? Optional.empty() : pretrainedModel.mergedAdapter(matrix);
    }

    private void openInitial() throws IOException {
        // A LoRA adapter is always initialized randomly from the seed.
        if (!setup.init().isEmpty() && pretrainedModel == null && !setup.model().hasLora()) {
            pretrainedModel = ModelImport.open(Path.of(setup.init()), setup.model());
        }
    }

    private void readInitial(Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment)
            throws IOException {
        openInitial();
        for (ParameterPiece piece : table.pieces()) {
            if (piece.vector() == bucket.vector()) {
                fill(piece, bucket, weights);
            }
        }
        if (firstMoment != null) {
            zero(firstMoment);
            zero(secondMoment);
        }
    }

    private void fill(ParameterPiece piece, Bucket bucket, ByteBuffer weights) throws IOException {
        long from = Math.max(piece.offset(), bucket.offset());
        long to = Math.min(piece.offset() + piece.length(), bucket.offset() + bucket.length());
        if (from >= to) {
            return;
        }
        int offset = Math.toIntExact((from - bucket.offset()) * Float.BYTES);
        int bytes = Math.toIntExact((to - from) * Float.BYTES);
        ByteBuffer range = weights.slice(offset, bytes).order(ByteOrder.LITTLE_ENDIAN);
        long first = piece.first() + from - piece.offset();
        if (pretrainedModel != null) {
            pretrainedModel.read(piece.parameter(), first, range);
        } else {
            ParameterInit.fill(piece.parameter(), setup.train().seed(), first, range.asFloatBuffer());
        }
    }

    private static void zero(ByteBuffer bytes) {
        new UnsafeBuffer(bytes).setMemory(0, bytes.limit(), (byte) 0);
    }
}
