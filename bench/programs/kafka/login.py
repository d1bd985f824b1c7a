"""The settings of aiokafka and kafka-python for a secured cluster: see README.md."""
import os
import ssl


def login_settings(token_provider):
    mechanism, password = os.environ.get("KAFKA_MECHANISM"), os.environ.get("KAFKA_PASSWORD")
    if not mechanism:
        return {}
    context = ssl.create_default_context(cafile=os.environ["KAFKA_CA"])
    settings = {"security_protocol": "SASL_SSL", "ssl_context": context, "sasl_mechanism": mechanism}
    if mechanism == "OAUTHBEARER":
        return settings | {"sasl_oauth_token_provider": token_provider()}
    return settings | {"sasl_plain_username": os.environ["KAFKA_USER"], "sasl_plain_password": password}
