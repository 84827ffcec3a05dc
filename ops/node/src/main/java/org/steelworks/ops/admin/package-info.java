/** Setting up and maintaining machines: certificates, upgrades over ssh, checks and backups. Uses ops.jobs. */
package org.steelworks.ops.admin;
