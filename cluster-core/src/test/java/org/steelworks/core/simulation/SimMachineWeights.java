package org.steelworks.core.simulation;

import java.util.Set;
import org.steelworks.core.generation.Member;

/** A host's shared copy of the weights, and the members that have mapped it. It outlives their processes. */
record SimMachineWeights(long[] weights, Set<Member> members) {}
