package org.steelworks.gpu.model;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * An embedding or LM head matrix, split into blocks along the vocabulary dimension. There is one block unless the
 * matrix exceeds 2 GiB. A kernel takes the first block as an ordinary argument and the rest as its optional last
 * argument, named "more".
 */
record RowBlocks(List<DeviceTensor> blocks) {
    DeviceTensor first() {
        return blocks.get(0);
    }

    /** Returns all blocks after the first, for a kernel's last argument. */
    List<DeviceTensor> remainingBlocks() {
        return blocks.subList(1, blocks.size());
    }

    /**
     * Returns this matrix's blocks after the first, followed by those of its gradient, for a kernel's last argument.
     */
    List<DeviceTensor> remainingBlocksWith(RowBlocks gradient) {
        return Stream.concat(remainingBlocks().stream(), gradient.remainingBlocks().stream())
                .toList();
    }

    /** Returns these blocks and one more. */
    RowBlocks with(DeviceTensor last) {
        return new RowBlocks(Stream.concat(blocks.stream(), Stream.of(last)).toList());
    }
}
