//! Private keys: ring signs with all but those on the curve P-521.

use std::sync::Arc;

use p521::ecdsa::signature::Signer as _;
use p521::pkcs8::{EncodePrivateKey, EncodePublicKey};
use rustls::pki_types::{PrivateKeyDer, SubjectPublicKeyInfoDer};
use rustls::sign::{Signer, SigningKey};
use rustls::{Error, SignatureAlgorithm, SignatureScheme};

use crate::algorithms::provider;

/// Returns `None` if the key is malformed or of an unsupported type. Its encoding is recognised by its content, since
/// programs write PKCS #8 under the label of another.
pub(crate) fn load(der: &[u8]) -> Option<Arc<dyn SigningKey>> {
    // ring needs the public key beside the private one. Java omits it, and encoding the key again adds it.
    by_ring(der)
        .or_else(|| by_ring(p256::SecretKey::from_der(der).ok()?.to_pkcs8_der().ok()?.as_bytes()))
        .or_else(|| by_ring(p384::SecretKey::from_der(der).ok()?.to_pkcs8_der().ok()?.as_bytes()))
        .or_else(|| Some(Arc::new(P521Key(p521::SecretKey::from_der(der).ok()?.into()))))
}

fn by_ring(der: &[u8]) -> Option<Arc<dyn SigningKey>> {
    provider().key_provider.load_private_key(PrivateKeyDer::try_from(der).ok()?.clone_key()).ok()
}

#[derive(Clone, Debug)]
struct P521Key(p521::ecdsa::SigningKey);

impl SigningKey for P521Key {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&self.scheme()).then(|| Box::new(self.clone()) as Box<dyn Signer>)
    }

    fn public_key(&self) -> Option<SubjectPublicKeyInfoDer<'_>> {
        Some(p521::PublicKey::from(self.0.verifying_key()).to_public_key_der().ok()?.into_vec().into())
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for P521Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Error> {
        let signature: p521::ecdsa::DerSignature =
            self.0.try_sign(message).map_err(|error| Error::General(error.to_string()))?;
        Ok(signature.as_bytes().to_vec())
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ECDSA_NISTP521_SHA512
    }
}
