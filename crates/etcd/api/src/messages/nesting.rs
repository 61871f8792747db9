//! Decodes protobuf one transaction at a time, since its parser stops at a depth of about 40.

use bytes::Bytes;
use prost::Message;

use super::*;
use crate::depth::{MAX_DEPTH, flat};
use crate::status::{Code, Status};

/// A [`TxnRequest`] whose nested transactions are not decoded yet.
#[derive(Message)]
struct RequestLevel {
    #[prost(message, repeated, tag = 1)]
    compare: Vec<Compare>,
    #[prost(message, repeated, tag = 2)]
    success: Vec<Operation<RangeRequest, PutRequest, DeleteRangeRequest>>,
    #[prost(message, repeated, tag = 3)]
    failure: Vec<Operation<RangeRequest, PutRequest, DeleteRangeRequest>>,
}

/// The same for a [`TxnResponse`].
#[derive(Message)]
struct ResponseLevel {
    #[prost(message, optional, tag = 1)]
    header: Option<ResponseHeader>,
    #[prost(bool, tag = 2)]
    succeeded: bool,
    #[prost(message, repeated, tag = 3)]
    responses: Vec<Operation<RangeResponse, PutResponse, DeleteRangeResponse>>,
}

/// A [`RequestOp`] or a [`ResponseOp`]. On the wire, a message is the same as its bytes.
#[derive(Debug, Message)]
#[prost(skip_debug)]
struct Operation<R: Message + Default, P: Message + Default, D: Message + Default> {
    #[prost(message, optional, tag = 1)]
    range: Option<Box<R>>,
    #[prost(message, optional, tag = 2)]
    put: Option<Box<P>>,
    #[prost(message, optional, tag = 3)]
    delete: Option<Box<D>>,
    #[prost(bytes = "bytes", optional, tag = 4)]
    txn: Option<Bytes>,
}

/// Decodes a transaction that is nested in `depth` others.
pub(super) fn request(bytes: Bytes, depth: usize) -> Result<TxnRequest, Status> {
    let RequestLevel { compare, success, failure } = level(bytes, depth)?;
    let mut txn = TxnRequest { compare, ..TxnRequest::default() };
    for (branch, operations) in [(&mut txn.success, success), (&mut txn.failure, failure)] {
        for Operation { range, put, delete, txn } in operations {
            let request_txn = txn.map(|bytes| request(bytes, depth + 1)).transpose()?.map(Box::new);
            branch.push(RequestOp {
                request_range: range,
                request_put: put,
                request_delete_range: delete,
                request_txn,
            });
        }
    }
    Ok(txn)
}

/// The same for its response.
pub(super) fn response(bytes: Bytes, depth: usize) -> Result<TxnResponse, Status> {
    let ResponseLevel { header, succeeded, responses: operations } = level(bytes, depth)?;
    let mut responses = Vec::with_capacity(operations.len());
    for Operation { range, put, delete, txn } in operations {
        let response_txn = txn.map(|bytes| response(bytes, depth + 1)).transpose()?.map(Box::new);
        responses.push(ResponseOp {
            response_range: range,
            response_put: put,
            response_delete_range: delete,
            response_txn,
        });
    }
    Ok(TxnResponse { header, succeeded, responses })
}

fn level<M: Message + Default>(bytes: Bytes, depth: usize) -> Result<M, Status> {
    if depth == MAX_DEPTH {
        return Err(Status::new(Code::InvalidArgument, "etcdserver: too many operations in txn request"));
    }
    flat(bytes)
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;

    use super::*;
    use crate::{Message, grpc};

    fn nested(depth: usize) -> TxnRequest {
        let wrap = |inner, _| TxnRequest {
            failure: vec![RequestOp { request_txn: Some(Box::new(inner)), ..RequestOp::default() }],
            ..TxnRequest::default()
        };
        (1..depth).fold(TxnRequest::default(), wrap)
    }

    #[test]
    fn the_deepest_transaction_that_etcd_takes_is_decoded_and_no_deeper_one() {
        let framed = |txn| grpc::decode::<TxnRequest>(&mut BytesMut::from(&*grpc::encode(&txn)), usize::MAX);
        assert_eq!(framed(nested(MAX_DEPTH)), Ok(Some(nested(MAX_DEPTH))));
        assert_eq!(framed(nested(MAX_DEPTH + 1)).unwrap_err().code, Code::InvalidArgument);
        assert_eq!(TxnRequest::from_json(nested(MAX_DEPTH).to_json().as_bytes()), Ok(nested(MAX_DEPTH)));
    }

    #[test]
    fn json_without_an_end_to_its_depth_is_refused_but_brackets_in_strings_do_not_count() {
        for opening in ["[", r#"{"a":"#, r#"["]","#] {
            let refusal = TxnRequest::from_json(opening.repeat(100_000).as_bytes()).unwrap_err();
            assert!(refusal.message.contains("recursion limit"), "{refusal}");
        }
        let quoted = format!(r#"{{"unknown":"\"{}"}}"#, "[".repeat(1_000));
        assert_eq!(TxnRequest::from_json(quoted.as_bytes()), Ok(TxnRequest::default()));
    }
}
