/**
 * The data of a run: which shards it reads, and how they change while it lives.
 *
 * <ul>
 *   <li>{@link org.steelworks.ops.run.files.RunDataFile} is the record in the run's folder: all shards, and the step at which
 *       each came in. The rest is made from it and the recipe.
 *   <li>{@link org.steelworks.ops.run.data.RunDataState} is what the run's coordinator keeps, while data nodes have the shards
 *       open.
 *   <li>{@link org.steelworks.ops.run.data.RunData} has the shards open in this process, for readers without a cluster.
 *   <li>{@link org.steelworks.ops.run.data.StoppedRunData} changes the record of a run that is not going on.
 * </ul>
 */
package org.steelworks.ops.run.data;
