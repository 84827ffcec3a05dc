/** The kinds of job: training, preprocessing, evaluation, verification and pipelines. */
package org.steelworks.ops.jobs;
