/** The estimates of {@code steel plan}. */
package org.steelworks.ops.workflow.plan;
