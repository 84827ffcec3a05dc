/** The checks of {@code steel doctor}: whether a machine can run jobs, and whether it can join a cluster. */
package org.steelworks.ops.admin.doctor;
