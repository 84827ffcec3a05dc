/** Checks, starts, stops and upgrades the machines of an inventory file over ssh. */
package org.steelworks.ops.admin.hosts;
