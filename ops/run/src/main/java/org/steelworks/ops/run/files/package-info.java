/** The folder of a run: its recipe, lock, event log, step records and checkpoints. */
package org.steelworks.ops.run.files;
