/** Names in S3-compatible storage, and the places of their local copies. Nothing here uses the network. */
package org.steelworks.core.s3;
