package org.steelworks.data.read;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.apache.parquet.format.InterningProtocol;
import shaded.parquet.org.apache.thrift.TBase;
import shaded.parquet.org.apache.thrift.TException;
import shaded.parquet.org.apache.thrift.protocol.TCompactProtocol;
import shaded.parquet.org.apache.thrift.protocol.TProtocolException;
import shaded.parquet.org.apache.thrift.transport.TIOStreamTransport;

/**
 * Decodes Parquet footers and page headers with bounded allocations. The Parquet library's own methods would allocate
 * any length that a corrupt file declares.
 */
final class TableMetadata {
    private TableMetadata() {}

    /** Fills and returns {@code structure}. No string or list may be longer than the input. */
    static <T extends TBase<?, ?>> T read(ByteArrayInputStream in, T structure) throws IOException {
        try {
            structure.read(new InterningProtocol(
                    new TCompactProtocol(new TIOStreamTransport(in), in.available(), in.available())));
            return structure;
        } catch (TException e) {
            boolean tooDeep =
                    e instanceof TProtocolException refusal && refusal.getType() == TProtocolException.DEPTH_LIMIT;
            throw new IOException(tooDeep ? "it is nested too deeply" : "it has an invalid field or length", e);
        }
    }
}
