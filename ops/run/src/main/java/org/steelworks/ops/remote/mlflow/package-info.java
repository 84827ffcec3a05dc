/** A client of the REST API of an MLflow tracking server. */
package org.steelworks.ops.remote.mlflow;
