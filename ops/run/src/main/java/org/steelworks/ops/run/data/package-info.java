/**
 * The shards that a run reads, and changes to them during the run.
 *
 * <ul>
 *   <li>{@link org.steelworks.ops.run.folder.RunDataFile} is the record in the run folder: all shards, and the step at
 *       which each was added. Everything else derives from this record and the recipe.
 *   <li>{@link org.steelworks.ops.run.data.RunDataState} is the coordinator's view, while data nodes have the shards
 *       open.
 *   <li>{@link org.steelworks.ops.run.data.RunData} opens the shards in this process, for readers without a cluster.
 *   <li>{@link org.steelworks.ops.run.data.StoppedRunData} changes the record of a stopped run.
 * </ul>
 */
package org.steelworks.ops.run.data;
