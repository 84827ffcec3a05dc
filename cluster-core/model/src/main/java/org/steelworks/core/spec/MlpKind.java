package org.steelworks.core.spec;

/** The shape of one expert ({@code mlp_type}): one SwiGLU, or two in a row. */
public enum MlpKind implements Keyed {
    RAW,
    SENET
}
