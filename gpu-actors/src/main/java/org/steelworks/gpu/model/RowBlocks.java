package org.steelworks.gpu.model;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * A matrix with a row for each token, as blocks of rows; one block unless it exceeds 2 GiB. A kernel takes the first block as
 * an ordinary argument and the others as its last, optional argument {@code more}.
 */
record RowBlocks(List<DeviceTensor> blocks) {
    DeviceTensor first() {
        return blocks.get(0);
    }

    /** The argument {@code more} of a kernel that takes this matrix. */
    List<DeviceTensor> more() {
        return blocks.subList(1, blocks.size());
    }

    /** The argument {@code more} of a kernel that takes this matrix and its gradient. */
    List<DeviceTensor> moreWith(RowBlocks gradient) {
        return Stream.concat(more().stream(), gradient.more().stream()).toList();
    }
}
