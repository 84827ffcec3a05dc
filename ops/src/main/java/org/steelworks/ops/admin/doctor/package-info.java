/** What {@code steel doctor} finds: whether a machine can do the work, and whether it can join a cluster. */
package org.steelworks.ops.admin.doctor;
