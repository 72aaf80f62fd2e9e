//! Uses the cloud identity of a pod or machine for a target that has no secret.
//!
//! Only the environment variables listed here are read, because related ones could redirect the archive.

use object_store::{
    aws::{AmazonS3Builder, AmazonS3ConfigKey as Aws},
    azure::{AzureConfigKey as Azure, MicrosoftAzureBuilder},
};
use reqwest::Url;

use super::Environment;
use crate::Error;

/// IRSA, ECS and EKS Pod Identity, in the order in which they count. Without any, EC2's metadata service is asked.
///
/// Source: aws/amazon-eks-pod-identity-webhook; the credential providers of `object_store`.
const AWS: [(&str, Aws); 7] = [
    ("AWS_WEB_IDENTITY_TOKEN_FILE", Aws::WebIdentityTokenFile),
    ("AWS_ROLE_ARN", Aws::RoleArn),
    ("AWS_ROLE_SESSION_NAME", Aws::RoleSessionName),
    ("AWS_ENDPOINT_URL_STS", Aws::StsEndpoint),
    ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", Aws::ContainerCredentialsRelativeUri),
    ("AWS_CONTAINER_CREDENTIALS_FULL_URI", Aws::ContainerCredentialsFullUri),
    ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", Aws::ContainerAuthorizationTokenFile),
];

/// Workload identity. Without a token file the machine's managed identity is used, that of the client id if there is one.
///
/// Source: Azure Workload Identity, "Mutating Admission Webhook".
const AZURE: [(&str, Azure); 4] = [
    ("AZURE_CLIENT_ID", Azure::ClientId),
    ("AZURE_TENANT_ID", Azure::AuthorityId),
    ("AZURE_FEDERATED_TOKEN_FILE", Azure::FederatedTokenFile),
    ("AZURE_AUTHORITY_HOST", Azure::AuthorityHost),
];

pub(super) fn aws(builder: AmazonS3Builder, environment: &Environment) -> Result<AmazonS3Builder, Error> {
    AWS.into_iter().try_fold(builder, |builder, (name, key)| {
        let Some(value) = environment(name).filter(|value| !value.is_empty()) else { return Ok(builder) };
        if matches!(key, Aws::StsEndpoint | Aws::ContainerCredentialsFullUri) {
            check_address(name, &value)?;
        }
        Ok(builder.with_config(key, value))
    })
}

pub(super) fn azure(
    builder: MicrosoftAzureBuilder,
    environment: &Environment,
) -> Result<MicrosoftAzureBuilder, Error> {
    AZURE.into_iter().try_fold(builder, |builder, (name, key)| {
        let Some(value) = environment(name).filter(|value| !value.is_empty()) else { return Ok(builder) };
        if key != Azure::AuthorityHost {
            return Ok(builder.with_config(key, value));
        }
        check_address(name, &value)?;
        // The webhook writes a slash at the end, and the library adds another.
        Ok(builder.with_config(key, value.trim_end_matches('/')))
    })
}

/// A pod's token travels in the clear only on its own machine.
fn check_address(name: &str, address: &str) -> Result<(), Error> {
    if aesp_http::url(address).is_some()
        || Url::parse(address).is_ok_and(|url| aesp_http::is_link_local(&url))
    {
        return Ok(());
    }
    Err(Error::Target(format!("{name} must be an https:// address, or http:// on this machine or its link")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configured(variable: &'static str, value: &'static str, key: Aws) -> Result<Option<String>, Error> {
        let builder = aws(AmazonS3Builder::new(), &move |name| (name == variable).then(|| value.to_owned()))?;
        Ok(builder.get_config_value(&key))
    }

    /// Nothing is sent: these addresses exist only in the cloud.
    #[test]
    fn the_addresses_of_ecs_and_eks_are_taken_and_plain_http_elsewhere_is_not() {
        let task = "/v2/credentials/1";
        let key = Aws::ContainerCredentialsRelativeUri;
        assert_eq!(configured("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", task, key).unwrap().unwrap(), task);
        let agent = |address| {
            configured("AWS_CONTAINER_CREDENTIALS_FULL_URI", address, Aws::ContainerCredentialsFullUri)
        };
        for address in ["http://169.254.170.23/v1/credentials", "http://[fd00:ec2::23]/v1/credentials"] {
            assert_eq!(agent(address).unwrap().unwrap(), address);
        }
        assert!(agent("http://credentials.example").is_err());
        assert_eq!(configured("AWS_ENDPOINT", "https://elsewhere.example", Aws::Endpoint).unwrap(), None);
    }
}
