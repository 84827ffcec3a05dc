package org.steelworks.core.hub;

/** A data set that the recipe key {@code key} reads. */
public record HubDataUse(String key, HubData data, DataPart part) {}
