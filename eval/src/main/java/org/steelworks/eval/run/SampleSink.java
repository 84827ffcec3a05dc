package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;

/** Receives one sample's result record, on the evaluating thread. */
@FunctionalInterface
interface SampleSink {
    void accept(ObjectNode line) throws IOException;
}
