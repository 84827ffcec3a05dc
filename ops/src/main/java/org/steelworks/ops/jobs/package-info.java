/**
 * What a job does and which files it keeps: training, preprocessing, evaluation, verification and pipelines. The
 * lowest layer of ops.
 */
package org.steelworks.ops.jobs;
