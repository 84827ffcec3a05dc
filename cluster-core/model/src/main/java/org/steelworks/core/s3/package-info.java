/** S3 URLs and the paths of their cached copies. Nothing here uses the network. */
package org.steelworks.core.s3;
