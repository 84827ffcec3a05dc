/** Emulates a multi-machine cluster on one host with Linux namespaces. */
package org.steelworks.ops.lab;
