//! The service `grpc.health.v1.Health`.
//!
//! As in etcd, a node is serving also without a leader: this is a liveness probe, and local reads still work.

use etcd_api::{Code, HealthCheckRequest, HealthCheckResponse, Status, serving_status};

use super::Call;
use crate::transport::{RequestStream, Sink};

pub(crate) async fn check(_: Call, request: HealthCheckRequest) -> Result<HealthCheckResponse, Status> {
    let known = request.service.is_empty().then_some(HealthCheckResponse { status: serving_status::SERVING });
    known.ok_or_else(|| Status::new(Code::NotFound, "unknown service"))
}

/// Sends the status, which holds until the server stops and ends the stream.
pub(crate) async fn watch(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    let unknown = HealthCheckResponse { status: serving_status::SERVICE_UNKNOWN };
    sink.send(&check(call, requests.only().await?).await.unwrap_or(unknown)).await?;
    std::future::pending().await
}
