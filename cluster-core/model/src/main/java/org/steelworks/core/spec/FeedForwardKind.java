package org.steelworks.core.spec;

/**
 * The feed-forward type of a decoder layer ({@code FFN_type}): a dense MLP, or one of Steel-LLM's Soft MoE variants.
 */
public enum FeedForwardKind implements Keyed {
    RAW,
    SOFTMOE_V1,
    SOFTMOE_V2,
    SOFTMOE_V3
}
